package producttest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/simtest"
)

type sinkValue = raftactor.Value[int, string, int]

// openSink opens a group that ignores its commands, which may be large. The first member leads.
func openSink(t *testing.T, name string, processes []*simtest.Process) (members []*sinkValue) {
	for _, p := range processes {
		v, err := raftactor.Open(p.System, name, p.Options,
			func(*int, string) (int, error) { return 0, nil })
		must(t, err)
		t.Cleanup(func() { v.Close(context.Background()) })
		members = append(members, v)
	}
	_, err := members[0].Propose(patient(t), "")
	must(t, err)
	must(t, members[0].TransferLeadership(patient(t), 1))
	return members
}

// The entries that arrive have a commit index that is as old as they are.
func TestAFollowerBehindANarrowLinkIsNeitherReadyNorSpare(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		metrics := withMetrics(t, p[0])
		members := openSink(t, "sink", p)
		expect := func(wantHealth error, wantSpare int64) {
			t.Helper()
			health := members[1].Health(t.Context())
			spare := metrics("raftactor.voters.spare")["group=sink,member=1"]
			if !errors.Is(health, wantHealth) || spare != wantSpare {
				t.Fatalf("got the health %v and %d spare voters, want %v and %d", health, spare,
					wantHealth, wantSpare)
			}
		}
		p[1].SetLink(simtest.Link{BytesPerSecond: 50_000})
		for start := time.Now(); time.Since(start) < 45*time.Second; {
			_, err := members[0].Propose(patient(t), strings.Repeat("x", 20_000))
			must(t, err)
			time.Sleep(200 * time.Millisecond)
			if time.Since(start) > 15*time.Second {
				expect(raft.ErrNotReady, 0)
			}
		}
		p[1].SetLink(simtest.Link{})
		time.Sleep(5 * time.Second)
		expect(nil, 1)
	})
}

// Members relay no requests, so any other leader would leave one process without service.
func TestLeadersStayWithTheOnlyProcessThatReachesAll(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		var members []*sumValue
		for i := range 4 {
			for _, one := range p {
				v, err := raftactor.Open(one.System, fmt.Sprint("sum", i), one.Options, addUp)
				members = append(members, closing(t)(v, err))
			}
			add(t, members[3*i], 1)
		}
		for _, other := range p[1:] {
			must(t, raftactor.Drain(patient(t), other.System))
		}
		p[1].Cut(p[2])
		time.Sleep(3 * time.Second)
		for _, other := range p[1:] {
			raftactor.Resume(other.System)
		}
		leadsElsewhere := func(v *sumValue) bool {
			s, err := v.Status(t.Context())
			must(t, err)
			return s.Leader != 1
		}
		time.Sleep(30 * time.Second)
		if slices.ContainsFunc(members, leadsElsewhere) {
			t.Fatal("a leader has moved to a process that is cut off from another")
		}
		p[1].Heal()
		time.Sleep(40 * time.Second)
		if !slices.ContainsFunc(members, leadsElsewhere) {
			t.Error("the leaders have not spread after the repair")
		}
	})
}

// A leader makes one change at a time, so all members but one have to ask again.
func TestAnIdleGroupRecordsTheMovesOfAllMembersSoon(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		before, after := w.Processes(3), w.Processes(3)
		for k, v := range openSum(t, before...) {
			must(t, v.Close(t.Context()))
			after[k].Options.Dir = before[k].Options.Dir
		}
		var members []*sumValue
		for _, p := range after {
			p.Disk.SetSyncTime(20 * time.Millisecond)
			members = append(members, closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp)))
		}
		must(t, members[0].Read(patient(t), func(*int) {}))
		time.Sleep(4 * time.Second)
		s, err := members[0].Status(t.Context())
		must(t, err)
		for k, m := range s.Members {
			if m.Address != after[k].Address {
				t.Errorf("got %s for member %d, want %s", m.Address, m.Id, after[k].Address)
			}
		}
	})
}

// moveFarAway delays the link of a process, and waits until the leaders know. They pause first, so
// that the sudden gap between the replies deposes none.
func moveFarAway(p *simtest.Process) {
	time.Sleep(time.Second)
	p.SetLink(simtest.Link{Delay: 210 * time.Millisecond})
	time.Sleep(20 * time.Second)
}

func TestAGroupWithADistantVoterIsDeleted(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members := openSum(t, p...)
		moveFarAway(p[2])
		must(t, members[0].Delete(timeout(t, 3*time.Second)))
	})
}

func TestADistantVoterStaysIfTheOtherHasAFullDisk(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members := openSum(t, p...)
		exhaustDisk(t, p[1], openSink(t, "busy", p)[0])
		moveFarAway(p[2])
		if err := members[0].Remove(patient(t), 3); !errors.Is(err, raft.ErrFailedPrecondition) {
			t.Fatalf("got %v, want ErrFailedPrecondition", err)
		}
		must(t, members[0].Remove(patient(t), 2))
	})
}

// To such a leader, all followers are distant.
func TestALeaderWithASlowLinkIsDrained(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		leader := openSum(t, p...)[0]
		moveFarAway(p[0])
		if s, err := leader.Status(t.Context()); err != nil || !s.Members[1].Distant {
			t.Fatalf("got %v and %v, want distant followers", s, err)
		}
		must(t, raftactor.Drain(patient(t), p[0].System))
	})
}

// Its election would need the slow route, and the present leader would be gone.
func TestADistantVoterOfTwoGetsNoLeadership(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(2)
		leader := openSum(t, p...)[0]
		moveFarAway(p[1])
		err := raftactor.Drain(timeout(t, 5*time.Second), p[0].System)
		if s, _ := leader.Status(t.Context()); err == nil || s.GetRole() != raft.Status_LEADER {
			t.Errorf("got %v and the role %v, want an error and the same leader", err, s.GetRole())
		}
	})
}
