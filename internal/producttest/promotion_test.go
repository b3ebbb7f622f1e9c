package producttest

import (
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/simtest"
)

func TestASickMemberGetsNoVoteThatTheMajorityWouldNeed(t *testing.T) {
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
