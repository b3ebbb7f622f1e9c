package raft

import (
	"errors"
	"testing"

	"example.com/raftactor/actor/internal/process"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/sampletest"
)

func TestEventsTellWhatHappens(t *testing.T) {
	f, leader := newGroup(t)
	for id := ID(1); id <= 3; id++ {
		seen := false
		for _, e := range events[*LeaderChanged](f) {
			seen = seen || (e.Member == id && e.Leader == leader && e.Group == "g" && e.Term == Term(f.status(id).Term))
		}
		if !seen {
			t.Errorf("member %d has not told that %d leads", id, leader)
		}
	}
	f.events = nil
	at := done[*MembersChanged](f, leader, addLearner(7, "there"))
	f.pass(3)
	adopted, committed := map[ID]bool{}, map[ID]bool{}
	for _, e := range events[*MembershipChanged](f) {
		if m, ok := e.Configuration.Member(7); !ok || m.Address != "there" {
			continue
		}
		if e.Index != Index(at.Index) {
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

	taken := done[*SnapshotTaken](f, leader, &TakeSnapshot{})
	if got := events[*SnapshotSaved](f); len(got) != 1 || *got[0] != (SnapshotSaved{"g", leader, Index(taken.Index)}) {
		t.Errorf("got %v", got)
	}
	f.stop(leader)
	f.spawn(leader, &journal{})
	if got := events[*SnapshotRestored](f); len(got) != 1 || *got[0] != (SnapshotRestored{"g", leader, Index(taken.Index)}) {
		t.Errorf("got %v", got)
	}
	f.until("the member has no leader", func() bool {
		for _, e := range events[*LeaderChanged](f) {
			if e.Leader == 0 {
				return true
			}
		}
		return false
	})
}

// Whatever runs where the leader is must end there when its member ends.
func TestAMemberThatEndsKnowsNoLeaderAnyMore(t *testing.T) {
	for name, end := range map[string]func(f *fixture, id ID){
		"Stop":   func(f *fixture, id ID) { f.system.Root.Stop(f.pids[id]) },
		"Poison": func(f *fixture, id ID) { f.system.Root.Poison(f.pids[id]) },
		"failed": func(f *fixture, id ID) { f.system.Root.Send(f.pids[id], &process.Failed{Err: errTest}) },
		"failed in a step": func(f *fixture, id ID) {
			f.system.Root.Send(f.pids[id], &syncDone{seq: 1 << 40}) // more than was ever asked for
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := newGroup(t)
			for _, id := range []ID{leader, f.others(leader)[0]} {
				term := Term(f.status(id).Term)
				f.events = nil
				end(f, id)
				f.run() // the other members hear nothing yet
				f.expectGone(id)
				changes := events[*LeaderChanged](f)
				if len(changes) != 1 || *changes[0] != (LeaderChanged{Group: "g", Member: id, Term: term}) {
					t.Fatalf("member %d published %+v, want one LeaderChanged without a leader", id, changes)
				}
				if f.events[0] != any(changes[0]) {
					t.Errorf("%T came first", f.events[0])
				}
			}
		})
	}
}

func TestAMemberThatKnewNoLeaderEndsWithoutAWord(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.spawn(1, &journal{})
	f.stop(1)
	if got := events[*LeaderChanged](f); len(got) > 0 {
		t.Errorf("got %+v", got)
	}
}

func TestAHandlerThatBlocksHoldsNothingUp(t *testing.T) {
	g := newRealGroup(t, 3)
	release := make(chan struct{})
	g.system.EventStream.Subscribe(func(event any) {
		if _, ours := event.(*MembershipChanged); ours {
			<-release
		}
	})
	leader := g.leader()
	for id := ID(11); id < 20; id++ { // each is an event
		if _, ok := g.ask(leader, addLearner(id, "")).(*MembersChanged); !ok {
			t.Fatal("the group does not go on")
		}
	}
	g.propose(leader, "a")
	close(release)
}

// A handler that panics does not affect the others, however often it does.
func TestAHandlerThatPanicsLosesNoLaterEvent(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.spawnFounders()
	panics := 0
	f.system.EventStream.Subscribe(func(event any) {
		if e, ours := event.(*MembershipChanged); ours && e.Member == 1 {
			panics++
			panic("a handler panics")
		}
	})
	leader := f.elect()
	for id := ID(11); id < 30; id++ {
		done[*MembersChanged](f, leader, addLearner(id, ""))
	}
	f.system.Root.Send(f.pids[1], &process.Failed{Err: errTest})
	f.settle()
	if panics < 20 {
		t.Errorf("the handler was called %d times", panics)
	}
	f.failure(1, errTest.Error())
}

// queueOf is the prefix of the actors that run a queue of a member.
func (f *fixture) queueOf(id ID, name string) string { return Name("g", id) + "/" + name + "/" }

// A handler of events that never returns costs bounded memory. The last events are delivered also
// then.
func TestEventsThatNobodyTakesAreDropped(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	events := f.queueOf(1, "events")
	f.held[events] = true
	f.events = nil
	f.system.EventStream.Subscribe(func(event any) {
		if event, ok := event.(*EventsDropped); ok {
			f.events = append(f.events, event)
		}
	})
	for changes := 0; changes < async.QueueMax/2+50; changes++ { // two events each
		change := addLearner(7, "")
		if changes%2 == 1 {
			change = &ChangeMembers{Change: ChangeMembers_REMOVE, Id: 7}
		}
		done[*MembersChanged](f, 1, change)
	}
	s := f.status(1)
	if s.Queues.Events != async.QueueMax || s.Queues.NoticesDropped != 100 {
		t.Fatalf("%d events wait, and %d were dropped", s.Queues.Events, s.Queues.NoticesDropped)
	}
	f.machines[1].onApply = func(Command) error { return errors.New("the machine is broken") }
	f.propose(1, "a")
	f.settle()
	delete(f.held, events)
	f.settle()
	f.failure(1, "the machine is broken")
	last := f.events[len(f.events)-1]
	if d, ok := last.(*EventsDropped); !ok || *d != (EventsDropped{Group: "g", Member: 1, Count: 100}) {
		t.Errorf("got %v, want the 100", last)
	}
}
