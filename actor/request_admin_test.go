package raft

import (
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/node"
)

func TestTransferringRefusesUntilItIsDecided(t *testing.T) {
	f, leader := newGroup(t)
	others := f.others(leader)
	f.network.cutWay(leader, others[0])
	transfer := f.askAsClient(leader, &TransferLeadership{Target: uint64(others[0])})
	f.run()
	propose, change := f.askAsClient(leader, &Propose{Command: []byte("x")}), f.askAsClient(leader, addLearner(7, ""))
	again := f.askAsClient(leader, &TransferLeadership{Target: uint64(others[1])})
	f.run()
	for _, in := range []*inbox{propose, change, again} {
		if r := f.rejected(in, Code_TRANSFERRING, Outcome_NOT_APPLIED); r.RetryAfterMs <= 0 {
			t.Errorf("got %v, want a time to wait", r)
		}
	}
	f.noReply(transfer)
	f.until("the end of the transfer", func() bool { return len(transfer.all()) > 0 })
	f.rejected(transfer, Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED) // the target has not asked for confirmation
	f.network.heal()
	f.elect()
	f.apply(f.leader(), "taken again")
}

func TestChangeInProgress(t *testing.T) {
	f, leader := newGroup(t)
	f.network.isolate(leader, f.others(leader)...)
	first, second := f.askAsClient(leader, addLearner(7, "")), f.askAsClient(leader, addLearner(8, ""))
	f.settle()
	f.noReply(first)
	if r := f.rejected(second, Code_CHANGE_IN_PROGRESS, Outcome_NOT_APPLIED); r.RetryAfterMs <= 0 {
		t.Errorf("got %v, want a time to wait", r)
	}
}

func TestAChangeBeforeTheFirstCommitOfTheTermIsRefused(t *testing.T) {
	f, leader := newGroup(t)
	f.network.isolate(leader, f.others(leader)...) // so that no new leader follows at once
	f.stop(leader)
	f.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope { // the new leader's entry reaches no member
		e.Messages = slices.DeleteFunc(e.Messages, func(m node.Message) bool {
			_, entries := m.(*node.AppendEntries)
			return entries
		})
		return []*node.PeerEnvelope{e}
	}
	f.until("a new leader", func() bool { return f.leader() != 0 })
	in := f.askAsClient(f.leader(), addLearner(7, ""))
	f.settle()
	f.rejected(in, Code_CHANGE_IN_PROGRESS, Outcome_NOT_APPLIED)
}

func TestRefused(t *testing.T) {
	f, leader := newGroup(t)
	follower := f.others(leader)[0]
	for name, request := range map[string]any{
		"transfer to a stranger":        &TransferLeadership{Target: 9},
		"transfer to member 0":          &TransferLeadership{},
		"promote a stranger":            &ChangeMembers{Change: ChangeMembers_PROMOTE, Id: 9},
		"demote a stranger":             &ChangeMembers{Change: ChangeMembers_DEMOTE, Id: 9},
		"add member 0":                  addLearner(0, ""),
		"add a member at another place": addLearner(follower, "elsewhere"),
		"add at an address without end": addLearner(7, strings.Repeat("x", 10_000)),
		"promote without saying whom":   &ChangeMembers{Change: ChangeMembers_PROMOTE},
	} {
		in := f.ask(leader, request)
		f.settle()
		if len(in.all()) == 0 {
			t.Errorf("%s: no reply", name)
			continue
		}
		f.rejected(in, Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED)
	}
}

// A request during a snapshot gets the next one. Without new commands, it gets the latest one.
func TestSnapshotRequestsCoverTheAppliedCommands(t *testing.T) {
	f, leader := newGroup(t)
	f.held[Name("g", leader)+"/applier/"] = true
	first := f.ask(leader, &TakeSnapshot{})
	f.settle()
	want := f.apply(leader, "a").Index
	second := f.ask(leader, &TakeSnapshot{})
	f.settle()
	f.noReply(second)
	clear(f.held)
	f.settle()
	only[*SnapshotTaken](f, first)
	for _, got := range []*SnapshotTaken{only[*SnapshotTaken](f, second), done[*SnapshotTaken](f, leader, &TakeSnapshot{})} {
		if got.Index != want {
			t.Errorf("got a snapshot at %d, want %d", got.Index, want)
		}
	}
}

func TestGetStatusNeedsNoLeaderAndNoTurn(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.spawn(2, &journal{})
	in := f.ask(2, &GetStatus{})
	s := only[*Status](f, in) // without a turn of anybody
	if s.Group != "g" || s.Id != 2 || s.Role != Status_PRE_CANDIDATE || s.Leader != 0 || len(s.Members) != 3 {
		t.Errorf("got %v", s)
	}
	f.spawn(1, &journal{})
	f.spawn(3, &journal{})
	leader := f.elect()
	s = f.status(leader)
	if s.Role != Status_LEADER || s.Leader != uint64(leader) || s.CommitIndex != s.LastIndex ||
		s.AppliedIndex != s.LastIndex || s.FirstIndex != 1 || s.Members[2].Address != "host-3" || !s.Members[0].Voter {
		t.Errorf("got %v", s)
	}
}

func TestGetStatusRightAfterSpawnIsAnswered(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	pid, err := Spawn(f.system.Root, f.config(1), newJournal)
	if err != nil {
		t.Fatal(err)
	}
	f.pids[1] = pid
	in := f.ask(1, &GetStatus{}) // the actor has had no turn yet
	f.settle()
	if s := only[*Status](f, in); s.Id != 1 {
		t.Errorf("got %v", s)
	}
}

// addLearner is the request to add a member.
func addLearner(id ID, address string) *ChangeMembers {
	return &ChangeMembers{Change: ChangeMembers_ADD, Id: uint64(id), Address: address}
}

// A transfer that is given up may still succeed: the requests of its target for votes are late.
func TestATransferThatIsGivenUpIsUnknown(t *testing.T) {
	f, leader := newGroup(t)
	target := f.others(leader)[0]
	var late []*node.PeerEnvelope
	f.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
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
	in := f.ask(leader, &TransferLeadership{Target: uint64(target)})
	f.until("given up", func() bool { return len(in.all()) > 0 })
	f.rejected(in, Code_DEADLINE, Outcome_UNKNOWN)
	f.network.fault = nil
	for _, e := range late {
		f.network.arrive(e)
	}
	f.pass(20)
	if got := f.leader(); got != target {
		t.Errorf("member %d leads, want %d", got, target)
	}
}
