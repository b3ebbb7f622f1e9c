package looptest_test

import (
	"slices"
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// votersOf are those of the configuration that a member has.
func votersOf(f *actortest.Fixture, id node.ID) (voters []node.ID) {
	for _, m := range f.Status(id).Members {
		if m.Voter {
			voters = append(voters, node.ID(m.Id))
		}
	}
	return voters
}

// A transport knows where members are from the configuration, also before it is committed, and when a member starts again.
func TestATransportIsToldTheConfiguration(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.SpawnJoiner(4, &actortest.Journal{})
	if got := f.Network.Configured(4); len(got.Members) != 0 {
		t.Errorf("a joiner has told %v", got)
	}
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(4, "host-4"))
	f.Elect()
	f.Agree(1, 2, 3, 4)
	f.Stop(1)
	f.Spawn(1, &actortest.Journal{})
	for _, id := range []node.ID{1, leader, 4} {
		if m, _ := f.Network.Configured(id).Member(4); m.Address != "host-4" {
			t.Errorf("member %d has told %v", id, f.Network.Configured(id))
		}
	}
}

func TestAMemberJoins(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	f.SpawnJoiner(4, &actortest.Journal{})
	f.Pass(100)
	if s := f.Status(4); s.Role != raftpb.Status_FOLLOWER || s.LastIndex != 0 || s.Term > 1 ||
		len(s.Members) > 0 {
		t.Fatalf("a joiner that was not added is %v", s)
	}

	changed := actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(4, "host-4"))
	f.Elect()
	f.Agree(1, 2, 3, 4)
	for _, id := range []node.ID{1, 4} {
		members := f.Status(id).Members
		if m := members[len(members)-1]; len(members) != 4 || m.Id != 4 || m.Voter || m.Address != "host-4" {
			t.Errorf("member %d knows %v", id, members)
		}
	}
	if f.Status(1).CommitIndex < changed.Index {
		t.Error("answered before it is committed")
	}
	if answer := actortest.Done[*raftpb.Answer](f, 4,
		&raftpb.Query{}); actortest.Number(answer.Result) != 1 {
		t.Errorf("a learner answered %v", answer)
	}

	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Promote(4))
	f.Pass(5)
	if got := votersOf(f, 4); !slices.Equal(got, []node.ID{1, 2, 3, 4}) {
		t.Errorf("voters are %v", got)
	}
	actortest.Done[*raftpb.LeadershipTransferred](f, leader, &raftpb.TransferLeadership{Target: 4})
	if f.Leader() != 4 {
		t.Errorf("%d leads", f.Leader())
	}
	f.Apply(4, "b")
	f.Pass(3)
	f.Agree(1, 2, 3, 4)
}

func TestALearnerThatIsNotThereIsNotPromoted(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(4, ""))
	early := f.AskAsClient(leader, actortest.Promote(4))
	f.Settle()
	// it may answer yet
	f.Rejected(early, raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Outcome_NOT_APPLIED)
	f.Pass(20)
	in := f.Ask(leader, actortest.Promote(4))
	f.Settle()
	f.Rejected(in, raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED)
	f.Apply(leader, "the group does not wait for it")
}

func TestAFollowerIsDemotedAndRemoved(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Demote(follower))
	f.Pass(3)
	if got := votersOf(f, follower); slices.Contains(got, follower) {
		t.Errorf("voters are %v", got)
	}
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(follower))
	f.Pass(5)
	if got := len(f.Status(follower).Members); got != 2 {
		t.Errorf("the removed member knows of %d members, want 2: it was told", got)
	}
	term := f.Status(leader).Term
	f.Pass(200) // it disturbs no member
	if s := f.Status(leader); s.Term != term || s.Role != raftpb.Status_LEADER {
		t.Errorf("got %v", s)
	}
	f.Apply(leader, "a")
	if got := len(f.Machines[follower].All()); got != 0 {
		t.Errorf("the removed member has applied %d commands", got)
	}
}

func TestTheLeaderIsRemoved(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(leader))
	f.Until("another leads", func() bool { l := f.Leader(); return l != 0 && l != leader })
	f.Apply(f.Leader(), "b")
	if got := votersOf(f, f.Leader()); slices.Contains(got, leader) || len(got) != 2 {
		t.Errorf("voters are %v", got)
	}
	f.Stop(leader)
	f.Apply(f.Leader(), "c")
}

func TestTheLastVoterIsNotRemoved(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	for _, change := range []*raftpb.ChangeMembers{actortest.Remove(1), actortest.Demote(1)} {
		in := f.Ask(1, change)
		f.Settle()
		f.Rejected(in, raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED)
	}
	f.Apply(1, "a")
}

func TestWhatIsTheCaseAlreadyIsAnsweredSo(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	first := actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(7, "there"))
	f.Pass(5)
	again := actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(7, "there"))
	if again.Index < first.Index {
		t.Errorf("got %v after %v", again, first)
	}
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Promote(leader))
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(7))
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(7))
}

func TestTransfer(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	for _, target := range append(f.Others(leader), leader) {
		from := f.Leader()
		actortest.Done[*raftpb.LeadershipTransferred](f, from,
			&raftpb.TransferLeadership{Target: uint64(target)})
		if got := f.Leader(); got != target {
			t.Fatalf("%d leads, want %d", got, target)
		}
		f.Elect()
	}
	actortest.Done[*raftpb.LeadershipTransferred](f, leader,
		&raftpb.TransferLeadership{Target: uint64(leader)})
	f.Apply(leader, "a")
	f.Pass(3)
	f.Agree(1, 2, 3)
}

func TestATransferToAMemberThatIsSilentIsRefused(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	target := f.Others(leader)[0]
	f.Stop(target)
	f.Pass(25)
	in := f.Ask(leader, &raftpb.TransferLeadership{Target: uint64(target)})
	f.Settle()
	f.Rejected(in, raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED)
}

// A member that has lost its storage has forgotten its votes: it is not taken for the one it was.
func TestAMemberThatHasLostItsStorageIsDisowned(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	lost := f.Others(leader)[0]
	f.Stop(lost)
	f.Stores[lost] = actortest.NewStore(77)
	f.SpawnJoiner(lost, &actortest.Journal{})
	f.Apply(leader, "what it answers to this does not count")
	f.Pass(5)
	if got := actortest.Events[*event.IncarnationRejected](f); len(got) == 0 ||
		got[0].Member != lost || got[0].By != leader {
		t.Fatalf("got %v, want a IncarnationRejected of member %d by %d", got, lost, leader)
	}
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(lost))
	f.Pass(30)
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(lost, ""))
	f.Elect()
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Promote(lost))
	f.Apply(leader, "b")
	f.Pass(5)
	f.Agree(1, 2, 3)
}

func TestTheLifeThatIsMeantCanBeNamed(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.SpawnJoiner(4, &actortest.Journal{})
	life := f.Status(4).Incarnation
	if life != uint64(f.Store(4).Incarnation) {
		t.Errorf("its status tells of life %d, want %d", life, f.Store(4).Incarnation)
	}
	add := func(life uint64) *raftpb.ChangeMembers {
		return &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_ADD, Id: 4, Incarnation: life}
	}
	actortest.Done[*raftpb.MembersChanged](f, leader, add(life+1))
	f.Apply(leader, "what it answers to this does not count")
	f.Pass(5)
	if got := actortest.Events[*event.IncarnationRejected](f); len(got) == 0 || got[0].Member != 4 {
		t.Fatalf("got %v, want a IncarnationRejected: another life was meant", got)
	}
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Remove(4))
	actortest.Done[*raftpb.MembersChanged](f, leader, add(life))
	f.Elect()
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.Promote(4))
	f.Pass(3)
	f.Agree(1, 2, 3, 4)
}

func TestAPromotionKeepsToItsLimitOfVoters(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.SpawnJoiner(4, &actortest.Journal{})
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(4, "host-4"))
	f.Pass(30)
	follower := f.Others(leader)[0]
	actortest.Done[*raftpb.Rejected](f, follower,
		&raftpb.ChangeMembers{Change: raftpb.ChangeMembers_PROMOTE, Id: 4, VotersMax: 3})
	actortest.Done[*raftpb.MembersChanged](f, follower,
		&raftpb.ChangeMembers{Change: raftpb.ChangeMembers_PROMOTE, Id: 4, VotersMax: 4})
}
