package raft

import (
	"strings"
	"testing"

	"example.com/raftactor/node"
)

// removals counts what a member was told.
func (f *fixture) removals(id ID) (count int) {
	for _, e := range events[*Removed](f) {
		if e.Member == id && e.Group == "g" {
			count++
		}
	}
	return count
}

func TestAMemberThatIsRemovedIsToldOnce(t *testing.T) {
	f, leader := newGroup(t)
	gone := f.others(leader)[0]
	done[*MembersChanged](f, leader, remove(gone))
	f.pass(300)
	if got := f.removals(gone); got != 1 || len(events[*Removed](f)) != 1 {
		t.Errorf("it was told %d times, of %v", got, events[*Removed](f))
	}
}

// A member that is none names its state, and the remedy, wherever it is asked.
func TestARemovedMemberNamesItsState(t *testing.T) {
	f, leader := newGroup(t)
	gone := f.others(leader)[0]
	done[*MembersChanged](f, leader, remove(gone))
	f.until("the member reports its removal", func() bool { return f.removals(gone) == 1 })
	f.pass(50)
	f.namesItsState(gone, Problem_REMOVED, "removed")
	done[*MembersChanged](f, leader, addLearner(gone, "host"))
	f.elect()
	f.unwell(gone)
}

func TestAnEmptiedMemberNamesItsState(t *testing.T) {
	for name, spawn := range map[string]func(f *fixture, id ID){
		"as a founder": func(f *fixture, id ID) { f.spawn(id, &journal{}) },
		"as a joiner":  func(f *fixture, id ID) { f.spawnJoiner(id, &journal{}) },
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := newGroup(t)
			f.apply(leader, "a")
			emptied := f.others(leader)[0]
			f.stop(emptied)
			f.stores[emptied] = newTestStore(77)
			spawn(f, emptied)
			f.pass(100)
			f.namesItsState(emptied, Problem_INCARNATION_REJECTED, "storage")
			done[*MembersChanged](f, leader, remove(emptied))
			f.pass(30)
			done[*MembersChanged](f, leader, addLearner(emptied, "host"))
			f.elect()
			f.pass(5)
			f.unwell(emptied)
		})
	}
}

// A peer that knows an earlier life does not make a member unhealthy that the leader replicates to.
func TestAMemberWithALeaderIsNotTakenForEmptied(t *testing.T) {
	f, leader := newGroup(t)
	id, other := f.others(leader)[0], f.others(leader)[1]
	disown := func(term uint64) { // a member reports it once per term
		heartbeat := &node.Heartbeat{Header: node.Header{From: other, To: id, Term: Term(term)}, Round: 1}
		f.deliver(heartbeat, func(h *node.Header) { h.ToIncarnation = 77 })
	}
	disown(f.status(id).Term)
	if len(events[*IncarnationRejected](f)) != 1 {
		t.Fatal("the heartbeat for another incarnation did not arrive")
	}
	f.unwell(id)
	f.network.isolate(id, f.others(id)...)
	f.until("it knows no leader", func() bool { return f.status(id).Leader == 0 })
	disown(f.status(id).Term + 1)
	f.unwell(id, Problem_INCARNATION_REJECTED, Problem_NO_LEADER)
	f.network.heal()
	f.elect()
	f.unwell(id)
}

// namesItsState wants a member that is none to say so in its status, by Health, and when it turns requests down.
func (f *fixture) namesItsState(id ID, kind Problem_Kind, word string) {
	f.Helper()
	problems := f.unwell(id, kind, Problem_NO_LEADER)
	f.bad(id, true, false)
	if !strings.Contains(problems[0].Detail, word) {
		f.Errorf("the problem says %q, want %q in it", problems[0].Detail, word)
	}
	for name, request := range map[string]any{
		"Propose": &Propose{}, "direct Propose": &Propose{Direct: true}, "OpenSession": &OpenSession{}, "Query": &Query{},
		"AwaitReady": &AwaitReady{}, "ChangeMembers": remove(9), "TransferLeadership": &TransferLeadership{Target: 2},
	} {
		in := f.askAsClient(id, request)
		f.until("an answer", func() bool { return len(in.all()) > 0 })
		if r := f.rejected(in, Code_NOT_LEADER, Outcome_NOT_APPLIED); !strings.Contains(r.Detail, problems[0].Detail) {
			f.Errorf("%s is turned down with %q, want %q in it", name, r.Detail, problems[0].Detail)
		}
	}
}

func TestALeaderThatIsRemovedIsTold(t *testing.T) {
	f, leader := newGroup(t)
	done[*MembersChanged](f, leader, remove(leader))
	f.until("the member reports its removal", func() bool { return f.removals(leader) == 1 })
}

func TestAMemberThatWasRemovedWhileItWasDownIsTold(t *testing.T) {
	for name, prepare := range map[string]func(f *fixture, leader, gone ID){
		"a voter": func(*fixture, ID, ID) {},
		"a learner": func(f *fixture, leader, gone ID) {
			done[*MembersChanged](f, leader, demote(gone))
			f.pass(3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := newGroup(t)
			gone := f.others(leader)[0]
			prepare(f, leader, gone)
			f.stop(gone)
			done[*MembersChanged](f, leader, remove(gone))
			f.apply(leader, "a")
			f.pass(30) // it is let go
			f.spawn(gone, &journal{})
			f.until("the member reports its removal", func() bool { return f.removals(gone) == 1 })
			f.pass(300)
			if got := f.removals(gone); got != 1 {
				t.Errorf("it was told %d times", got)
			}
			if s := f.status(leader); s.Role != Status_LEADER {
				t.Errorf("the leader is %v: it was disturbed", s)
			}
		})
	}
}

func TestAMemberThatKnowsOfItsRemovalIsToldAgainWhenItStarts(t *testing.T) {
	f, leader := newGroup(t)
	gone := f.others(leader)[0]
	done[*MembersChanged](f, leader, remove(gone))
	f.until("the member reports its removal", func() bool { return f.removals(gone) == 1 })
	f.stop(gone)
	f.spawn(gone, &journal{})
	f.until("the member reports its removal again", func() bool { return f.removals(gone) == 2 })
}

// The members that it knows are gone, but for one that does not lead.
func TestAMemberLearnsOfItsRemovalFromALeaderThatItDoesNotKnow(t *testing.T) {
	f, leader := newGroup(t)
	gone, left := f.others(leader)[0], f.others(leader)[1]
	f.stop(gone)
	f.spawnJoiner(4, &journal{})
	done[*MembersChanged](f, leader, addLearner(4, "host-4"))
	f.elect()
	done[*MembersChanged](f, leader, promote(4))
	done[*LeadershipTransferred](f, leader, &TransferLeadership{Target: 4})
	done[*MembersChanged](f, 4, remove(gone))
	done[*MembersChanged](f, 4, remove(leader))
	f.pass(30)
	f.stop(leader)
	f.spawn(gone, &journal{})
	f.until("the member reports its removal", func() bool { return f.removals(gone) == 1 })
	f.apply(left, "the others go on")
}

func TestAMemberWithoutALeaderDoesNotTakeItselfForRemoved(t *testing.T) {
	f, leader := newGroup(t)
	alone := f.others(leader)[0]
	f.network.isolate(alone, f.others(alone)...) // it asks the others, who have it still
	f.pass(500)
	f.spawnJoiner(4, &journal{})
	f.pass(500)
	if got := events[*Removed](f); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

// A leader that has not committed a removal may yet lose it.
func TestARemovalThatIsNotCommittedIsNoRemoval(t *testing.T) {
	f, leader := newGroup(t)
	alone, other := f.others(leader)[0], f.others(leader)[1]
	f.network.isolate(alone, leader, other)
	f.pass(5)
	f.network.cutWay(other, leader) // it stays leader for an election timeout, and commits nothing
	f.ask(leader, remove(alone))
	for range 15 {
		f.pass(1)
		if new(removalDetector).isConfirmed(alone, f.status(leader)) {
			t.Error("the removal is not committed")
		}
	}
	if got := events[*Removed](f); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

func TestAMemberThatIsAddedAgainCanBeRemovedAgain(t *testing.T) {
	f, leader := newGroup(t)
	gone := f.others(leader)[0]
	done[*MembersChanged](f, leader, remove(gone))
	f.until("the member reports its removal", func() bool { return f.removals(gone) == 1 })
	f.pass(30)
	done[*MembersChanged](f, leader, addLearner(gone, "host"))
	f.elect()
	f.apply(leader, "a")
	f.pass(5)
	done[*MembersChanged](f, leader, remove(gone))
	f.until("the member reports its removal again", func() bool { return f.removals(gone) == 2 })
}
