package looptest_test

import (
	"fmt"
	"slices"
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestNothingIsPromisedBeforeItIsDurable(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	for id := node.ID(1); id <= 3; id++ {
		f.Store(id).Slow = true
	}
	followers := f.Others(leader)
	in := f.Propose(leader, "a")
	f.Pass(3)
	f.NoReply(in)
	for id := node.ID(1); id <= 3; id++ {
		if f.Store(id).Waiting() == 0 {
			t.Fatalf("member %d has not asked for a sync: leader and followers write at the same time", id)
		}
		if s := f.Status(id); s.CommitIndex == s.LastIndex {
			t.Fatalf("member %d has committed an entry that is durable nowhere: %v", id, s)
		}
	}
	f.Store(followers[0]).Complete(100)
	f.Pass(3)
	f.NoReply(in) // one of three
	f.Store(followers[1]).Complete(100)
	f.Settle()
	if s := f.Status(leader); s.CommitIndex != s.LastIndex {
		t.Errorf("two of three have it durably, and it is not committed: %v", s)
	}
	actortest.Only[*raftpb.Proposed](f, in)
}

func TestSyncsThatAreUnderWayAreMerged(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Store(leader).Slow = true
	f.Stop(f.Others(leader)[0]) // the majority needs the leader's disk
	var asked []*actortest.Inbox
	for i := range 10 {
		asked = append(asked, f.Propose(leader, fmt.Sprint(i)))
		f.Settle()
	}
	if got := f.Store(leader).Waiting(); got != 10 {
		t.Fatalf("%d syncs wait, want 10: a turn does not wait for the one before", got)
	}
	for _, in := range asked {
		f.NoReply(in)
	}
	f.Store(leader).Complete(7) // one completion for seven
	f.Settle()
	for i, in := range asked {
		if i < 7 {
			actortest.Only[*raftpb.Proposed](f, in)
		} else {
			f.NoReply(in)
		}
	}
	f.Store(leader).Complete(100)
	f.Settle()
	actortest.Only[*raftpb.Proposed](f, asked[9])
}

func TestEachPromiseWaitsForItsOwnSync(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	followers := f.Others(leader)
	for _, id := range followers {
		f.Store(id).Slow = true
	}
	first := f.Propose(leader, "a")
	f.Settle()
	second := f.Propose(leader, "b")
	f.Settle()
	f.NoReply(first)
	f.Store(followers[0]).Complete(1)
	f.Settle()
	actortest.Only[*raftpb.Proposed](f, first)
	f.NoReply(second)
	f.Store(followers[1]).Complete(1)
	f.Settle()
	f.NoReply(second)
	f.Store(followers[1]).Complete(1)
	f.Settle()
	actortest.Only[*raftpb.Proposed](f, second)
}

func TestManyProposalsOfATurnAreOneSync(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Store(leader).Slow = true
	for i := range 100 {
		f.Propose(leader, fmt.Sprint(i))
	}
	f.Settle()
	if got := f.Store(leader).Waiting(); got != 1 {
		t.Errorf("%d syncs for one turn, want 1", got)
	}
}

func TestADeadlineDoesNotWaitForTheDisk(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	for id := node.ID(1); id <= 3; id++ {
		f.Store(id).Slow = true
	}
	in := f.Ask(leader, &raftpb.Propose{TimeoutMs: 500})
	f.Pass(13)
	f.Rejected(in, raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)
	if s := f.Status(leader); s.Role != raftpb.Status_LEADER {
		t.Errorf("heartbeats need no disk, and the leader is %v", s)
	}
}

func TestAVoteIsNotGivenBeforeItIsDurable(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Isolate(leader, f.Others(leader)...) // so that no new leader follows at once
	f.Stop(leader)
	for _, id := range f.Others(leader) {
		f.Store(id).Slow = true
	}
	granted := 0
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		for _, m := range e.Messages {
			if m, ok := m.(*node.RequestVoteReply); ok && m.Granted {
				granted++
			}
		}
		return []*node.PeerEnvelope{e}
	}
	f.Pass(60)
	if granted > 0 || f.Leader() != 0 {
		t.Fatalf("%d votes were given and %d leads, with no disk that answers", granted, f.Leader())
	}
	for _, id := range f.Others(leader) {
		f.Store(id).Slow = false
		f.Store(id).Complete(1000)
	}
	f.Until("a leader", func() bool { return f.Leader() != 0 })
}

func TestWhatWasNotSyncedIsLostAndWasNotPromised(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Store(1).Loses = true
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, "durable")
	f.Store(1).Slow = true
	in := f.Propose(1, "lost")
	f.Settle()
	f.NoReply(in)
	f.Stop(1)
	f.Rejected(in, raftpb.Code_STOPPED, raftpb.Outcome_UNKNOWN)
	f.Store(1).Slow = false
	f.Spawn(1, &actortest.Journal{})
	f.Elect()
	if got := actortest.Texts(f.Machines[1].All()); len(got) != 1 {
		t.Errorf("applied %v, want the durable one only", got)
	}
}

func TestASyncThatCompletesAfterTheStopIsHarmless(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Store(1).Slow = true
	f.Propose(1, "x")
	f.Settle()
	f.Stop(1)
	f.Store(1).Complete(100)
	f.Settle()
	if failed := actortest.Events[*event.Failed](f); len(failed) > 0 {
		t.Errorf("got %v", failed)
	}
}

// A change is committed while the leader's machine waits. Asked for again, it is accepted
// where it stands, and both have to be told when it is applied.
func TestAChangeAskedForTwiceIsAnsweredTwice(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Held[actorname.MemberName("g", leader)+"/applier"] = true
	first := f.Ask(leader, actortest.AddLearner(7, "there"))
	f.Pass(3)
	f.NoReply(first)
	second := f.Ask(leader, actortest.AddLearner(7, "there"))
	f.Settle()
	f.NoReply(second)
	clear(f.Held)
	f.Pass(3)
	a, b := actortest.Only[*raftpb.MembersChanged](f, first),
		actortest.Only[*raftpb.MembersChanged](f, second)
	if a.Index != b.Index {
		t.Errorf("got %v and %v", a, b)
	}
}

// forgetful has every log withhold the entries below an index.
func forgetful(f *actortest.Fixture, inMemory node.Index) {
	for id := node.ID(1); id <= 4; id++ {
		f.Store(id).Wrap = func(l *node.MemoryLog) node.Log {
			return &actortest.ForgetfulLog{MemoryLog: l, InMemory: inMemory}
		}
	}
}

func TestAMemberRecoversFromEntriesThatAreNotInMemory(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.SpawnFounders()
	leader := f.Elect()
	f.ApplyMany(leader, 50)
	forgetful(f, 40)
	for id := node.ID(1); id <= 3; id++ {
		f.Stop(id)
	}
	f.SpawnFounders()
	f.Elect()
	f.Apply(f.Leader(), "new")
	f.Agree(1, 2, 3)
	if got := len(f.Machines[1].All()); got != 51 {
		t.Errorf("%d commands applied, want 51", got)
	}
}

func TestALateFollowerIsSentEntriesThatAreNotInMemory(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	late := f.Others(leader)[0]
	f.Stop(late)
	f.ApplyMany(leader, 50)
	forgetful(f, 45)
	for _, id := range f.Others(0) {
		f.Stop(id)
	}
	for id := node.ID(1); id <= 3; id++ {
		f.Spawn(id, &actortest.Journal{})
	}
	f.Elect()
	f.Apply(f.Leader(), "new")
	f.Pass(5)
	f.Agree(1, 2, 3)
	if got := actortest.Events[*event.SnapshotRestored](f); len(got) > 0 {
		t.Errorf("a snapshot was sent: %v", got)
	}
}

func TestASubscriptionReplaysEntriesThatAreNotInMemory(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	forgetful(f, 30)
	f.SpawnFounders()
	f.Elect()
	f.ApplyMany(1, 50)
	in := f.Ask(1, &raftpb.Subscribe{FromIndex: 1})
	f.Settle()
	s := actortest.NewStream(t, in)
	s.Take()
	if len(s.Commands) != 50 {
		t.Errorf("%d commands, want 50", len(s.Commands))
	}
}

func TestAReadErrorOfTheStorageEndsTheMemberThatNeedsIt(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.ApplyMany(1, 20)
	f.Stop(1)
	forgetful(f, 15)
	f.Store(1).ReadErr = actortest.ErrTest
	f.Spawn(1, &actortest.Journal{})
	f.Pass(50)
	f.Failure(1, actortest.ErrTest.Error())
	f.Store(1).ReadErr = nil
	f.Spawn(1, &actortest.Journal{})
	f.Elect()
	if got := len(f.Machines[1].All()); got != 20 {
		t.Errorf("%d commands applied, want 20", got)
	}
}

func TestHeartbeatsDoNotWaitForTheReader(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	late := f.Others(leader)[0]
	f.Stop(late)
	f.ApplyMany(leader, 50)
	forgetful(f, 45)
	others := f.Others(0)
	for _, id := range others {
		f.Stop(id)
		f.Held[actorname.MemberName("g", id)+"/reader"] = true
	}
	for _, id := range slices.Concat(others, []node.ID{late}) {
		f.Spawn(id, &actortest.Journal{})
	}
	f.Until("a leader", func() bool { return f.Leader() != 0 })
	term := f.Status(f.Leader()).Term
	f.Pass(1000)
	if s := f.Status(f.Leader()); s.Term != term {
		t.Errorf("the term went from %d to %d", term, s.Term)
	}
	clear(f.Held)
	f.Elect()
	f.Apply(f.Leader(), "new")
	f.Pass(5)
	f.Agree(1, 2, 3)
}

func TestAPeerThatCannotBeReachedIsNotStreamedTo(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	gone := f.Others(leader)[0]
	entries := 0
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.To != gone {
			return []*node.PeerEnvelope{e}
		}
		for _, m := range e.Messages {
			if m, ok := m.(*node.AppendEntries); ok {
				entries += len(m.Entries)
			}
		}
		f.Network.Lose(e)
		return nil
	}
	for i := range 20 {
		f.Apply(leader, fmt.Sprint(i))
	}
	if entries > 3 {
		t.Errorf("%d entries were sent to a member that is known not to be there", entries)
	}
	f.Network.Fault = nil
	f.Pass(5)
	f.Agree(1, 2, 3)
}
