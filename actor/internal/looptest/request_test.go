package looptest_test

import (
	"fmt"
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestProposeIsAppliedOnAllMembers(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	first := f.Apply(leader, "a")
	second := f.Apply(leader, "b")
	if second.Index <= first.Index || second.Term != first.Term ||
		actortest.Number(second.Result) != 2 {
		t.Errorf("got %v after %v", second, first)
	}
	f.Agree(1, 2, 3)
	if got := f.Machines[1].All(); len(got) != 2 || string(got[1].Data) != "b" ||
		got[1].Index != node.Index(second.Index) || got[1].Term != node.Term(second.Term) {
		t.Errorf("applied %v", got)
	}
}

func TestAnEmptyCommandIsACommand(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	for _, empty := range [][]byte{nil, {}} {
		actortest.Done[*raftpb.Proposed](f, leader, &raftpb.Propose{Command: empty})
	}
	if got := len(f.Machines[leader].All()); got != 2 {
		t.Errorf("%d commands applied, want 2", got)
	}
}

func TestACommandWithoutSenderIsAppliedToo(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.System.Root.Send(f.PIDs[leader], &raftpb.Propose{Command: []byte("no sender")})
	f.Settle()
	if got := len(f.Machines[leader].All()); got != 1 {
		t.Errorf("%d commands applied, want 1", got)
	}
}

func TestManyProposalsOfOneTurnKeepTheirOrder(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	var asked []*actortest.Inbox
	for i := range 100 {
		asked = append(asked, f.Propose(leader, fmt.Sprint(i)))
	}
	f.Settle()
	for i, in := range asked {
		if got := actortest.Number(actortest.Only[*raftpb.Proposed](f,
			in).Result); got != uint64(i+1) {
			t.Fatalf("proposal %d was applied as number %d", i, got)
		}
	}
	f.Agree(1, 2, 3)
}

func TestNotLeaderWithoutALeaderSaysWhenToTryAgain(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Spawn(1, &actortest.Journal{}) // the others do not run
	for _, request := range []any{
		&raftpb.Propose{}, &raftpb.Query{}, &raftpb.TransferLeadership{Target: 2},
	} {
		in := f.AskAsClient(1, request)
		f.Settle()
		r := f.Rejected(in, raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)
		if r.Leader != 0 || r.LeaderPid != nil || r.RetryAfterMs <= 0 {
			t.Errorf("%T: got %v", request, r)
		}
	}
}

func TestAFormerLeaderAnswersWhatItAccepted(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	others := f.Others(leader)
	// The command reaches the others, and their answers do not come back.
	for _, id := range others {
		f.Network.CutWay(id, leader)
	}
	in := f.Propose(leader, "kept")
	f.Pass(15)
	if f.Status(leader).Role == raftpb.Status_LEADER {
		t.Fatal("a leader without a quorum still leads")
	}
	f.NoReply(in)
	f.Network.Heal()
	f.Until("an answer", func() bool { return len(in.All()) > 0 })
	actortest.Only[*raftpb.Proposed](f, in)
	f.Elect()
	f.Agree(1, 2, 3)
}

func TestSupersededOnlyWhenAnotherEntryIsCommitted(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	others := f.Others(leader)
	f.Network.Isolate(leader, others...)
	in := f.Propose(leader, "lost")
	f.Until("a new leader", func() bool { l := f.Leader(); return l != 0 && l != leader })
	f.NoReply(in)
	f.Apply(f.Leader(), "in its place")
	f.NoReply(in) // as long as this member cannot know

	f.Network.Heal()
	f.Until("an answer", func() bool { return len(in.All()) > 0 })
	f.Rejected(in, raftpb.Code_SUPERSEDED, raftpb.Outcome_NOT_APPLIED)
	f.Elect()
	f.Agree(1, 2, 3)
	for _, c := range f.Machines[leader].All() {
		if string(c.Data) == "lost" {
			t.Error("a command was applied after NOT_APPLIED")
		}
	}
}

func TestPartOfABatchIsSuperseded(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	others := f.Others(leader)
	// The first message reaches one follower, and later ones reach no member.
	first := f.Propose(leader, "first")
	f.Run()
	for _, e := range f.Network.Take() {
		if e.To == others[0] {
			f.Network.Arrive(e)
		}
	}
	f.Run()
	f.Network.Take()
	f.Network.Isolate(leader, others...)
	second := f.Propose(leader, "second")
	f.Until("a new leader", func() bool { l := f.Leader(); return l != 0 && l != leader })
	if got := f.Leader(); got != others[0] {
		t.Fatalf("%d leads, want %d, whose log is longer", got, others[0])
	}
	f.NoReply(first)
	f.NoReply(second)
	f.Network.Heal()
	f.Until("both answers", func() bool { return len(first.All()) > 0 && len(second.All()) > 0 })
	actortest.Only[*raftpb.Proposed](f, first)
	f.Rejected(second, raftpb.Code_SUPERSEDED, raftpb.Outcome_NOT_APPLIED)
}

func TestSnapshotCoversWhatCannotBeToldAnyMore(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	f.SpawnFounders()
	leader := f.Elect()
	others := f.Others(leader)
	f.Network.Isolate(leader, others...)
	in := f.Ask(leader, &raftpb.Propose{Command: []byte("lost"), TimeoutMs: 600_000})
	f.Until("a new leader", func() bool { l := f.Leader(); return l != 0 && l != leader })
	f.ApplyMany(f.Leader(), 10)
	actortest.Done[*raftpb.SnapshotTaken](f, f.Leader(), &raftpb.TakeSnapshot{})
	f.NoReply(in)
	f.Network.Heal()
	f.Until("an answer", func() bool { return len(in.All()) > 0 })
	f.Rejected(in, raftpb.Code_OUTCOME_COMPACTED, raftpb.Outcome_UNKNOWN)
	f.Elect()
	f.Agree(1, 2, 3)
}
