package looptest_test

import (
	"errors"
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/childactor"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestEventsTellWhatHappens(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	for id := node.ID(1); id <= 3; id++ {
		seen := false
		for _, e := range actortest.Events[*event.LeaderChanged](f) {
			seen = seen || (e.Member == id && e.Leader == leader && e.Group == "g" &&
				e.Term == node.Term(f.Status(id).Term))
		}
		if !seen {
			t.Errorf("member %d has not told that %d leads", id, leader)
		}
	}
	f.Events = nil
	at := actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(7, "there"))
	f.Pass(3)
	adopted, committed := map[node.ID]bool{}, map[node.ID]bool{}
	for _, e := range actortest.Events[*event.MembershipChanged](f) {
		if m, ok := e.Configuration.Member(7); !ok || m.Address != "there" {
			continue
		}
		if e.Index != node.Index(at.Index) {
			t.Errorf("got %+v, want index %d", e, at.Index)
		}
		if !e.Committed {
			adopted[e.Member] = true
		} else if committed[e.Member] = true; !adopted[e.Member] {
			t.Errorf("member %d: committed before it was adopted", e.Member)
		}
	}
	if len(committed) != 3 {
		t.Errorf("committed on %v", committed)
	}

	taken := actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	if got := actortest.Events[*event.SnapshotSaved](f); len(got) != 1 ||
		*got[0] != (event.SnapshotSaved{
			Group: "g", Member: leader, Index: node.Index(taken.Index),
		}) {
		t.Errorf("got %v", got)
	}
	f.Stop(leader)
	f.Spawn(leader, &actortest.Journal{})
	if got := actortest.Events[*event.SnapshotRestored](f); len(got) != 1 ||
		*got[0] != (event.SnapshotRestored{
			Group: "g", Member: leader, Index: node.Index(taken.Index),
		}) {
		t.Errorf("got %v", got)
	}
	f.Until("the member has no leader", func() bool {
		for _, e := range actortest.Events[*event.LeaderChanged](f) {
			if e.Leader == 0 {
				return true
			}
		}
		return false
	})
}

// Whatever runs where the leader is must end there when its member ends.
func TestAMemberThatEndsKnowsNoLeaderAnyMore(t *testing.T) {
	for name, end := range map[string]func(f *actortest.Fixture, id node.ID){
		"Stop":   func(f *actortest.Fixture, id node.ID) { f.System.Root.Stop(f.PIDs[id]) },
		"Poison": func(f *actortest.Fixture, id node.ID) { f.System.Root.Poison(f.PIDs[id]) },
		"failed": func(f *actortest.Fixture, id node.ID) {
			f.System.Root.Send(f.PIDs[id], &childactor.Failed{Err: actortest.ErrTest})
		},
		"failed in a step": func(f *actortest.Fixture, id node.ID) {
			f.System.Root.Send(f.PIDs[id], &peers.SyncDone{Seq: 1 << 40}) // more than was ever asked for
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewGroup(t)
			for _, id := range []node.ID{leader, f.Others(leader)[0]} {
				term := node.Term(f.Status(id).Term)
				f.Events = nil
				end(f, id)
				f.Run() // the other members hear nothing yet
				f.ExpectGone(id)
				changes := actortest.Events[*event.LeaderChanged](f)
				if len(changes) != 1 ||
					*changes[0] != (event.LeaderChanged{Group: "g", Member: id, Term: term}) {
					t.Fatalf("member %d published %+v, want one LeaderChanged without a leader", id, changes)
				}
				if f.Events[0] != any(changes[0]) {
					t.Errorf("%T came first", f.Events[0])
				}
			}
		})
	}
}

func TestAMemberThatKnewNoLeaderEndsWithoutAWord(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Spawn(1, &actortest.Journal{})
	f.Stop(1)
	if got := actortest.Events[*event.LeaderChanged](f); len(got) > 0 {
		t.Errorf("got %+v", got)
	}
}

func TestAHandlerThatBlocksHoldsNothingUp(t *testing.T) {
	g := actortest.NewRealGroup(t, 3)
	release := make(chan struct{})
	g.System.EventStream.Subscribe(func(published any) {
		if _, ours := published.(*event.MembershipChanged); ours {
			<-release
		}
	})
	leader := g.Leader()
	for id := node.ID(11); id < 20; id++ { // each is an event
		if _, ok := g.Ask(leader, actortest.AddLearner(id, "")).(*raftpb.MembersChanged); !ok {
			t.Fatal("the group does not go on")
		}
	}
	g.Propose(leader, "a")
	close(release)
}

// A handler that panics does not affect the others, however often it does.
func TestAHandlerThatPanicsLosesNoLaterEvent(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.SpawnFounders()
	panics := 0
	f.System.EventStream.Subscribe(func(published any) {
		if e, ours := published.(*event.MembershipChanged); ours && e.Member == 1 {
			panics++
			panic("a handler panics")
		}
	})
	leader := f.Elect()
	for id := node.ID(11); id < 30; id++ {
		actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(id, ""))
	}
	f.System.Root.Send(f.PIDs[1], &childactor.Failed{Err: actortest.ErrTest})
	f.Settle()
	if panics < 20 {
		t.Errorf("the handler was called %d times", panics)
	}
	f.Failure(1, actortest.ErrTest.Error())
}

// queueOf is the prefix of the actors that run a queue of a member.
func queueOf(f *actortest.Fixture, id node.ID, name string) string {
	return actorname.MemberName("g", id) + "/" + name + "/"
}

// A handler of events that never returns costs bounded memory. The last events are delivered also
// then.
func TestEventsThatNobodyTakesAreDropped(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	events := queueOf(f, 1, "events")
	f.Held[events] = true
	f.Events = nil
	f.System.EventStream.Subscribe(func(published any) {
		if published, ok := published.(*event.EventsDropped); ok {
			f.Events = append(f.Events, published)
		}
	})
	for changes := range async.QueueMax/2 + 50 { // two events each
		change := actortest.AddLearner(7, "")
		if changes%2 == 1 {
			change = &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_REMOVE, Id: 7}
		}
		actortest.Done[*raftpb.MembersChanged](f, 1, change)
	}
	s := f.Status(1)
	if s.Queues.Events != async.QueueMax || s.Queues.NoticesDropped != 100 {
		t.Fatalf("%d events wait, and %d were dropped", s.Queues.Events, s.Queues.NoticesDropped)
	}
	f.Machines[1].OnApply = func(machine.Command) error {
		return errors.New("the machine is broken")
	}
	f.Propose(1, "a")
	f.Settle()
	delete(f.Held, events)
	f.Settle()
	f.Failure(1, "the machine is broken")
	last := f.Events[len(f.Events)-1]
	if d, ok := last.(*event.EventsDropped); !ok ||
		*d != (event.EventsDropped{Group: "g", Member: 1, Count: 100}) {
		t.Errorf("got %v, want the 100", last)
	}
}
