package looptest_test

import (
	"strings"
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/belonging"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// removalsOf counts what a member was told.
func removalsOf(f *actortest.Fixture, id node.ID) (count int) {
	for _, e := range actortest.Events[*event.Removed](f) {
		if e.Member == id && e.Group == "g" {
			count++
		}
	}
	return count
}

func TestAMemberThatIsRemovedIsToldOnce(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	gone := f.Others(leader)[0]
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(gone))
	f.Pass(300)
	if got := removalsOf(f, gone); got != 1 || len(actortest.Events[*event.Removed](f)) != 1 {
		t.Errorf("it was told %d times, of %v", got, actortest.Events[*event.Removed](f))
	}
}

// A member that is none names its state, and the remedy, wherever it is asked.
func TestARemovedMemberNamesItsState(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	gone := f.Others(leader)[0]
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(gone))
	f.Until("the member reports its removal", func() bool { return removalsOf(f, gone) == 1 })
	f.Pass(50)
	namesItsState(f, gone, raftpb.Problem_REMOVED, "removed")
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(gone, "host"))
	f.Elect()
	f.Unwell(gone)
}

func TestAnEmptiedMemberNamesItsState(t *testing.T) {
	for name, spawn := range map[string]func(f *actortest.Fixture, id node.ID){
		"as a founder": func(f *actortest.Fixture, id node.ID) {
			f.Spawn(id, &actortest.Journal{})
		},
		"as a joiner": func(f *actortest.Fixture, id node.ID) {
			f.SpawnJoiner(id, &actortest.Journal{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewGroup(t)
			f.Apply(leader, "a")
			emptied := f.Others(leader)[0]
			f.Stop(emptied)
			f.Stores[emptied] = actortest.NewStore(77)
			spawn(f, emptied)
			f.Pass(100)
			namesItsState(f, emptied, raftpb.Problem_INCARNATION_REJECTED, "storage")
			actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(emptied))
			f.Pass(30)
			actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(emptied, "host"))
			f.Elect()
			f.Pass(5)
			f.Unwell(emptied)
		})
	}
}

// A peer that knows an earlier life does not make a member unhealthy that the leader replicates to.
func TestAMemberWithALeaderIsNotTakenForEmptied(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	id, other := f.Others(leader)[0], f.Others(leader)[1]
	disown := func(term uint64) { // a member reports it once per term
		heartbeat := &node.Heartbeat{
			From: other, To: id, Term: node.Term(term), Round: 1,
		}
		deliver(f, heartbeat, func(h *node.Header) { h.ToIncarnation = 77 })
	}
	disown(f.Status(id).Term)
	if len(actortest.Events[*event.IncarnationRejected](f)) != 1 {
		t.Fatal("the heartbeat for another incarnation did not arrive")
	}
	f.Unwell(id)
	f.Network.Isolate(id, f.Others(id)...)
	f.Until("it knows no leader", func() bool { return f.Status(id).Leader == 0 })
	disown(f.Status(id).Term + 1)
	f.Unwell(id, raftpb.Problem_INCARNATION_REJECTED, raftpb.Problem_NO_LEADER)
	f.Network.Heal()
	f.Elect()
	f.Unwell(id)
}

// namesItsState wants a member that is none to say so in its status, by Health, and when it turns requests down.
func namesItsState(f *actortest.Fixture, id node.ID, kind raftpb.Problem_Kind, word string) {
	f.Helper()
	problems := f.Unwell(id, kind, raftpb.Problem_NO_LEADER)
	f.Bad(id, true, false)
	if !strings.Contains(problems[0].Detail, word) {
		f.Errorf("the problem says %q, want %q in it", problems[0].Detail, word)
	}
	for name, request := range map[string]any{
		"Propose": &raftpb.Propose{}, "direct Propose": &raftpb.Propose{Direct: true},
		"OpenSession": &raftpb.OpenSession{}, "Query": &raftpb.Query{},
		"AwaitReady": &raftpb.AwaitReady{}, "ChangeMembers": actortest.Remove(9),
		"TransferLeadership": &raftpb.TransferLeadership{Target: 2},
	} {
		in := f.AskAsClient(id, request)
		f.Until("an answer", func() bool { return len(in.All()) > 0 })
		if r := f.Rejected(in, raftpb.Code_NOT_LEADER,
			raftpb.Outcome_NOT_APPLIED); !strings.Contains(r.Detail, problems[0].Detail) {
			f.Errorf("%s is turned down with %q, want %q in it", name, r.Detail, problems[0].Detail)
		}
	}
}

func TestALeaderThatIsRemovedIsTold(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(leader))
	f.Until("the member reports its removal", func() bool { return removalsOf(f, leader) == 1 })
}

func TestAMemberThatWasRemovedWhileItWasDownIsTold(t *testing.T) {
	for name, prepare := range map[string]func(f *actortest.Fixture, leader, gone node.ID){
		"a voter": func(*actortest.Fixture, node.ID, node.ID) {},
		"a learner": func(f *actortest.Fixture, leader, gone node.ID) {
			actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Demote(gone))
			f.Pass(3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewGroup(t)
			gone := f.Others(leader)[0]
			prepare(f, leader, gone)
			f.Stop(gone)
			actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(gone))
			f.Apply(leader, "a")
			f.Pass(30) // it is let go
			f.Spawn(gone, &actortest.Journal{})
			f.Until("the member reports its removal", func() bool {
				return removalsOf(f, gone) == 1
			})
			f.Pass(300)
			if got := removalsOf(f, gone); got != 1 {
				t.Errorf("it was told %d times", got)
			}
			if s := f.Status(leader); s.Role != raftpb.Status_LEADER {
				t.Errorf("the leader is %v: it was disturbed", s)
			}
		})
	}
}

func TestAMemberThatKnowsOfItsRemovalIsToldAgainWhenItStarts(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	gone := f.Others(leader)[0]
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(gone))
	f.Until("the member reports its removal", func() bool { return removalsOf(f, gone) == 1 })
	f.Stop(gone)
	f.Spawn(gone, &actortest.Journal{})
	f.Until("the member reports its removal again", func() bool { return removalsOf(f, gone) == 2 })
}

// The members that it knows are gone, but for one that does not lead.
func TestAMemberLearnsOfItsRemovalFromALeaderThatItDoesNotKnow(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	gone, left := f.Others(leader)[0], f.Others(leader)[1]
	f.Stop(gone)
	f.SpawnJoiner(4, &actortest.Journal{})
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(4, "host-4"))
	f.Elect()
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Promote(4))
	actortest.Done[*raftpb.LeadershipTransferred](f, leader, &raftpb.TransferLeadership{Target: 4})
	actortest.Done[*raftpb.MembersChanged](f, 4, actortest.Remove(gone))
	actortest.Done[*raftpb.MembersChanged](f, 4, actortest.Remove(leader))
	f.Pass(30)
	f.Stop(leader)
	f.Spawn(gone, &actortest.Journal{})
	f.Until("the member reports its removal", func() bool { return removalsOf(f, gone) == 1 })
	f.Apply(left, "the others go on")
}

func TestAMemberWithoutALeaderDoesNotTakeItselfForRemoved(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	alone := f.Others(leader)[0]
	f.Network.Isolate(alone, f.Others(alone)...) // it asks the others, who have it still
	f.Pass(500)
	f.SpawnJoiner(4, &actortest.Journal{})
	f.Pass(500)
	if got := actortest.Events[*event.Removed](f); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

func TestAMemberThatIsAddedAgainCanBeRemovedAgain(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	gone := f.Others(leader)[0]
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(gone))
	f.Until("the member reports its removal", func() bool { return removalsOf(f, gone) == 1 })
	f.Pass(30)
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(gone, "host"))
	f.Elect()
	f.Apply(leader, "a")
	f.Pass(5)
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(gone))
	f.Until("the member reports its removal again", func() bool { return removalsOf(f, gone) == 2 })
}

// A leader that has not committed a removal may yet lose it.
func TestARemovalThatIsNotCommittedIsNoRemoval(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	alone, other := f.Others(leader)[0], f.Others(leader)[1]
	f.Network.Isolate(alone, leader, other)
	f.Until("the loss of the leader", func() bool { return f.Status(alone).Leader == 0 })
	f.Store(other).Slow = true
	removal := actortest.Remove(alone)
	removal.Force = true // a roll call would wait for the slow disk
	f.Ask(leader, removal)
	f.Until("the entry of the removal", func() bool { return len(f.Status(leader).Members) == 2 })
	isRemoved := func() bool {
		f.System.Root.Send(f.PIDs[alone], &belonging.PeerStatus{Status: f.Status(leader)})
		f.Settle()
		return len(actortest.Events[*event.Removed](f)) > 0
	}
	for range 2 { // the second status shows that the commit index has not moved
		if isRemoved() {
			t.Fatal("the member has accepted a removal that is not committed")
		}
	}
	f.Store(other).Slow = false
	f.Store(other).Complete(1000)
	f.Until("the removal", isRemoved)
}
