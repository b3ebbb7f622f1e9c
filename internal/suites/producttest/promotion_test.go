package producttest

import (
	"fmt"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

func TestASickMemberGetsNoVoteThatTheMajorityWouldNeed(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, afflict := range map[string]func(*testing.T, []*simtest.Process){
		"full disk": func(t *testing.T, p []*simtest.Process) {
			exhaustDisk(t, p[1], openSink(t, "busy", p)[0])
		},
		"long round trip": func(_ *testing.T, p []*simtest.Process) {
			p[1].SetLink(simtest.Link{Delay: 300 * time.Millisecond})
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				var members []*sumValue // without a command, which would not fit on a full disk
				for _, one := range p {
					v := closing(t)(raftactor.Open(one.System, "sum", one.Options, addUp))
					members = append(members, v)
				}
				time.Sleep(5 * time.Second)
				for _, v := range members[1:] {
					must(t, v.Leave(patient(t)))
				}
				afflict(t, p)
				o := &p[1].Options
				o.Founders, o.Address, o.Join = "", p[1].Address, p[0].Address
				joiner := closing(t)(raftactor.Open(p[1].System, "sum", p[1].Options, addUp))
				expectVote := func(want bool) {
					t.Helper()
					time.Sleep(30 * time.Second)
					s, err := joiner.Status(t.Context())
					must(t, err)
					if len(s.Members) != 2 || isVoter(s) != want {
						t.Fatalf("got the members %v, want two; both voters: %v", s.Members, want)
					}
					add(t, members[0], 1)
				}
				expectVote(false)
				p[1].Disk.Heal()
				p[1].SetLink(simtest.Link{})
				expectVote(true)
			})
		})
	}
}

// With a fourth voter beside a lost one, the majority would need the joiner.
func TestAJoinerGetsNoVoteBesideALostVoter(t *testing.T) {
	sampletest.SkipIfQuick(t)
	losses := map[string]func(*testing.T, *simtest.Process, *sumValue){
		"closed": func(t *testing.T, _ *simtest.Process, v *sumValue) { closeSums(t, v) },
		"silent": func(_ *testing.T, p *simtest.Process, _ *sumValue) { p.Silence() },
		"disk hangs": func(_ *testing.T, p *simtest.Process, _ *sumValue) {
			p.Disk.SetSyncTime(simtest.Forever)
		},
	}
	for name, lose := range losses {
		for _, isRemoved := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", removed: ", isRemoved), func(t *testing.T) {
				simtest.Run(t, func(t *testing.T, w *simtest.World) {
					p, joining := w.Processes(3), w.Process()
					members := openSum(t, p...)
					time.Sleep(time.Minute) // the leader pauses, so it notices a loss late
					lose(t, p[2], members[2])
					defer p[2].Disk.Heal()
					joining.Options.Join = p[0].Address
					joiner := openSumIn(t, joining, addUp)
					time.Sleep(30 * time.Second)
					expectProblemWith(t, joiner, raft.Problem_AWAITING_VOTE, "voter 3")
					closeSums(t, joiner)
					add(t, members[1], 1)

					joiner = reopenSum(t, joining)
					if isRemoved {
						must(t, members[0].Remove(patient(t), 3))
					} else {
						p[2].Heal()
						p[2].Disk.Heal()
						closeSums(t, members[2])
						reopenSum(t, p[2])
					}
					waittest.Until(t, "it votes", func() bool {
						return isVoter(statusOf(t, joiner))
					})
				})
			})
		}
	}
}

// A fifth voter leaves the majority as it is.
func TestAJoinerGetsAVoteThatTheMajorityDoesNotNeed(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, joining := w.Processes(4), w.Process()
		closeSums(t, openSum(t, p...)[3])
		joining.Options.Join = p[0].Address
		joiner := openSumIn(t, joining, addUp)
		waittest.Until(t, "the joiner votes", func() bool { return isVoter(statusOf(t, joiner)) })
	})
}
