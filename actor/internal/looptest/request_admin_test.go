package looptest_test

import (
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestTransferringRefusesUntilItIsDecided(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	others := f.Others(leader)
	f.Network.CutWay(leader, others[0])
	transfer := f.AskAsClient(leader, &raftpb.TransferLeadership{Target: uint64(others[0])})
	f.Run()
	propose, change := f.AskAsClient(leader, &raftpb.Propose{Command: []byte("x")}),
		f.AskAsClient(leader, actortest.AddLearner(7, ""))
	again := f.AskAsClient(leader, &raftpb.TransferLeadership{Target: uint64(others[1])})
	f.Run()
	for _, in := range []*actortest.Inbox{propose, change, again} {
		if r := f.Rejected(in, raftpb.Code_TRANSFERRING,
			raftpb.Outcome_NOT_APPLIED); r.RetryAfterMs <= 0 {
			t.Errorf("got %v, want a time to wait", r)
		}
	}
	f.NoReply(transfer)
	f.Until("the end of the transfer", func() bool { return len(transfer.All()) > 0 })
	// the target has not asked for confirmation
	f.Rejected(transfer, raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED)
	f.Network.Heal()
	f.Elect()
	f.Apply(f.Leader(), "taken again")
}

func TestChangeInProgress(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Isolate(leader, f.Others(leader)...)
	first, second := f.AskAsClient(leader, actortest.AddLearner(7, "")),
		f.AskAsClient(leader, actortest.AddLearner(8, ""))
	f.Settle()
	f.NoReply(first)
	if r := f.Rejected(second, raftpb.Code_CHANGE_IN_PROGRESS,
		raftpb.Outcome_NOT_APPLIED); r.RetryAfterMs <= 0 {
		t.Errorf("got %v, want a time to wait", r)
	}
}

func TestAChangeBeforeTheFirstCommitOfTheTermIsRefused(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Isolate(leader, f.Others(leader)...) // so that no new leader follows at once
	f.Stop(leader)
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		// the new leader's entry reaches no member
		e.Messages = slices.DeleteFunc(e.Messages, func(m node.Message) bool {
			_, entries := m.(*node.AppendEntries)
			return entries
		})
		return []*node.PeerEnvelope{e}
	}
	f.Until("a new leader", func() bool { return f.Leader() != 0 })
	in := f.AskAsClient(f.Leader(), actortest.AddLearner(7, ""))
	f.Settle()
	f.Rejected(in, raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Outcome_NOT_APPLIED)
}

func TestRefused(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	for name, request := range map[string]any{
		"transfer to a stranger": &raftpb.TransferLeadership{Target: 9},
		"transfer to member 0":   &raftpb.TransferLeadership{},
		"promote a stranger": &raftpb.ChangeMembers{
			Change: raftpb.ChangeMembers_PROMOTE, Id: 9,
		},
		"demote a stranger": &raftpb.ChangeMembers{
			Change: raftpb.ChangeMembers_DEMOTE, Id: 9,
		},
		"add member 0":                  actortest.AddLearner(0, ""),
		"add a member at another place": actortest.AddLearner(follower, "elsewhere"),
		"add at an address without end": actortest.AddLearner(7, strings.Repeat("x", 10_000)),
		"promote without saying whom": &raftpb.ChangeMembers{
			Change: raftpb.ChangeMembers_PROMOTE,
		},
	} {
		in := f.Ask(leader, request)
		f.Settle()
		if len(in.All()) == 0 {
			t.Errorf("%s: no reply", name)
			continue
		}
		f.Rejected(in, raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED)
	}
}

// A request during a snapshot gets the next one. Without new commands, it gets the latest one.
func TestSnapshotRequestsCoverTheAppliedCommands(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Held[actorname.MemberName("g", leader)+"/applier/"] = true
	first := f.Ask(leader, &raftpb.TakeSnapshot{})
	f.Settle()
	want := f.Apply(leader, "a").Index
	second := f.Ask(leader, &raftpb.TakeSnapshot{})
	f.Settle()
	f.NoReply(second)
	clear(f.Held)
	f.Settle()
	actortest.Only[*raftpb.SnapshotTaken](f, first)
	for _, got := range []*raftpb.SnapshotTaken{
		actortest.Only[*raftpb.SnapshotTaken](f, second),
		actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{}),
	} {
		if got.Index != want {
			t.Errorf("got a snapshot at %d, want %d", got.Index, want)
		}
	}
}

func TestGetStatusNeedsNoLeaderAndNoTurn(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Spawn(2, &actortest.Journal{})
	in := f.Ask(2, &raftpb.GetStatus{})
	s := actortest.Only[*raftpb.Status](f, in) // without a turn of anybody
	if s.Group != "g" || s.Id != 2 || s.Role != raftpb.Status_PRE_CANDIDATE || s.Leader != 0 ||
		len(s.Members) != 3 {
		t.Errorf("got %v", s)
	}
	f.Spawn(1, &actortest.Journal{})
	f.Spawn(3, &actortest.Journal{})
	leader := f.Elect()
	s = f.Status(leader)
	if s.Role != raftpb.Status_LEADER || s.Leader != uint64(leader) ||
		s.CommitIndex != s.LastIndex ||
		s.AppliedIndex != s.LastIndex || s.FirstIndex != 1 || s.Members[2].Address != "host-3" || !s.Members[0].Voter {
		t.Errorf("got %v", s)
	}
}

func TestGetStatusRightAfterSpawnIsAnswered(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	pid, err := spawn.RaftActor(f.System.Root, f.Config(1), actortest.NewJournal)
	if err != nil {
		t.Fatal(err)
	}
	f.PIDs[1] = pid
	in := f.Ask(1, &raftpb.GetStatus{}) // the actor has had no turn yet
	f.Settle()
	if s := actortest.Only[*raftpb.Status](f, in); s.Id != 1 {
		t.Errorf("got %v", s)
	}
}

// A transfer that is given up may still succeed: the requests of its target for votes are late.
func TestATransferThatIsGivenUpIsUnknown(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	target := f.Others(leader)[0]
	var late []*node.PeerEnvelope
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		for _, m := range e.Messages {
			if _, ok := m.(*node.RequestVote); ok {
				late = append(late, &node.PeerEnvelope{
					Group: e.Group, From: e.From, To: e.To, Messages: []node.Message{m},
				})
				return nil
			}
		}
		return []*node.PeerEnvelope{e}
	}
	in := f.Ask(leader, &raftpb.TransferLeadership{Target: uint64(target)})
	f.Until("given up", func() bool { return len(in.All()) > 0 })
	f.Rejected(in, raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)
	f.Network.Fault = nil
	for _, e := range late {
		f.Network.Arrive(e)
	}
	f.Pass(20)
	if got := f.Leader(); got != target {
		t.Errorf("member %d leads, want %d", got, target)
	}
}
