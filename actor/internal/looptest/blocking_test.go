package looptest_test

import (
	"testing"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// No applier gets a turn, as if all machines were busy, for a minute. The group goes on without
// them.
func TestABusyMachineHoldsNothingUp(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	follower := f.Others(leader)[0]
	term := f.Status(leader).Term
	for _, id := range []node.ID{1, 2, 3} {
		f.Held[actorname.MemberName("g", id)+"/applier"] = true
	}
	propose := f.Ask(leader, &raftpb.Propose{Command: []byte("b"), TimeoutMs: 30_000})
	query := f.Ask(follower, &raftpb.Query{TimeoutMs: 30_000})
	snapshot := f.Ask(leader, &raftpb.TakeSnapshot{TimeoutMs: 30_000})
	f.Pass(int(29 * time.Second / actortest.Step))
	for _, in := range []*actortest.Inbox{propose, query, snapshot} {
		f.NoReply(in)
	}
	f.Pass(int(31 * time.Second / actortest.Step))
	f.Rejected(propose, raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)
	f.Rejected(query, raftpb.Code_DEADLINE, raftpb.Outcome_NOT_APPLIED)
	f.Rejected(snapshot, raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)
	for id := node.ID(1); id <= 3; id++ {
		if s := f.Status(id); s.Term != term || s.Leader != uint64(leader) ||
			s.CommitIndex != s.LastIndex {
			t.Errorf("after a minute: %v", s)
		}
	}

	// Elections go on, too.
	f.Network.Isolate(leader, f.Others(leader)...)
	f.Until("a new leader", func() bool { l := f.Leader(); return l != 0 && l != leader })
	f.Network.Heal()
	clear(f.Held)
	f.Elect()
	f.Apply(f.Leader(), "c")
	f.Pass(5)
	f.Agree(1, 2, 3)
	for _, in := range []*actortest.Inbox{propose, query, snapshot} {
		actortest.Only[*raftpb.Rejected](f, in) // each gets one reply
	}
}

// The same with a real clock and a machine that blocks its goroutine, in each of its methods.
func TestABlockedMachineHoldsNothingUp(t *testing.T) {
	for name, request := range map[string]any{
		"Apply":    &raftpb.Propose{Command: []byte("b")},
		"Query":    &raftpb.Query{Consistency: raftpb.Consistency_LOCAL},
		"Snapshot": &raftpb.TakeSnapshot{},
		"WriteTo":  &raftpb.TakeSnapshot{},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := actortest.NewRealGroup(t, 3)
			leader := g.Leader()
			g.Propose(leader, "a")
			entered, release := make(chan struct{}), make(chan struct{})
			block := func() error {
				select {
				case <-entered:
				default:
					close(entered)
				}
				<-release
				return nil
			}
			j := g.Machines[leader]
			switch name {
			case "Apply":
				j.OnApply = func(machine.Command) error { return block() }
			case "Query":
				j.OnQuery = func([]byte) error { return block() }
			case "Snapshot":
				j.OnSnapshot = block
			case "WriteTo":
				j.OnWrite = block
			}
			in := actortest.NewInbox(g.System)
			g.System.Root.RequestWithCustomSender(g.PIDs[leader], request, in.PID)
			<-entered
			// Heartbeats, or the replies to them if another member leads now, because the machine
			// is busy.
			sent := g.Traffic.From(leader)
			g.WaitFor("messages of the member", func() bool {
				return g.Traffic.From(leader) > sent+50
			})
			// The log goes on, too.
			commit := g.Status(leader).CommitIndex
			for _, pid := range g.PIDs {
				g.System.Root.Send(pid, &raftpb.Propose{Command: []byte("c")})
			}
			g.WaitFor("a commit", func() bool { return g.Status(leader).CommitIndex > commit })
			if got := in.All(); len(got) > 0 {
				t.Errorf("got %v from a machine that is blocked", got)
			}
			if name == "WriteTo" { // which runs beside later commands
				g.WaitFor("commands that are applied", func() bool { return len(j.All()) > 1 })
			}
			close(release)
			if r, rejected := in.Wait(t).(*raftpb.Rejected); rejected {
				t.Errorf("got %v", r)
			}
		})
	}
}
