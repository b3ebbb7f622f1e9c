package looptest_test

import (
	"errors"
	"strings"
	"testing"

	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// TestOtherFoundingMembersAreRefusedBySpawn: nothing has been started then, and the store is free for a start with the
// right ones.
func TestOtherFoundingMembersAreRefusedBySpawn(t *testing.T) {
	f, _ := actortest.NewGroup(t)
	f.Stop(3)
	cfg := f.Config(3)
	cfg.Members = []node.Member{{ID: 1}, {ID: 3}}
	_, err := spawn.RaftActor(f.System.Root, cfg, actortest.NewJournal)
	var refused *node.FoundersMismatchError
	if !errors.Is(err, node.ErrFoundersMismatch) || !errors.As(err, &refused) {
		t.Fatalf("got %v, want a FoundingError", err)
	}
	for _, want := range []string{"member 3", "{1 3}", "{1 2 3}"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q does not say %q", err, want)
		}
	}
	f.ExpectGone(3)
	f.Spawn(3, &actortest.Journal{})
	f.Stop(3)
	cfg = f.Config(3)
	cfg.Members = nil
	if _, err := spawn.RaftActor(f.System.Root, cfg, actortest.NewJournal); err != nil {
		t.Errorf("without founding members: %v", err)
	}
}

func TestAJoinerThatComesBackAsAFounderIsRefusedBySpawn(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.SpawnJoiner(4, &actortest.Journal{})
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(4, "host-4"))
	f.Pass(5)
	f.Stop(4)
	cfg := f.Config(4)
	cfg.Members = append(cfg.Members, node.Member{ID: 4})
	if _, err := spawn.RaftActor(f.System.Root, cfg, actortest.NewJournal); !errors.Is(err,
		node.ErrFoundersMismatch) || !strings.Contains(err.Error(), "joined") {
		t.Fatalf("got %v, want ErrFounding", err)
	}
	f.SpawnJoiner(4, &actortest.Journal{})
}

// A migrated group has entries, but no group id yet.
func TestAFoundingWithEntriesAdvisesToRemoveTheMissingMember(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	for _, id := range []node.ID{1, 2} {
		f.Spawn(id, &actortest.Journal{})
		f.Settle()
		f.Stop(id)
		storage, err := f.Store(id).Open("g", id)
		if err != nil {
			t.Fatal(err)
		}
		err = storage.Log().Append([]node.Entry{{Index: 2, Term: 1, Kind: node.EntryEmpty}})
		storage.Sync(1, func(uint64, error) {})
		f.Settle()
		if err := errors.Join(err, storage.Close()); err != nil {
			t.Fatal(err)
		}
		f.Spawn(id, &actortest.Journal{})
	}
	f.Until("a leader", func() bool { return f.Leader() != 0 })
	f.Pass(60)
	leader := f.Leader()
	detail := problemOf(f, leader, raftpb.Problem_FOUNDING).GetDetail()
	if !strings.Contains(detail, "members remove") || strings.Contains(detail, "empty") {
		t.Errorf("got %q, want the advice to remove member 3", detail)
	}
	actortest.Done[*raftpb.MembersChanged](f, leader,
		&raftpb.ChangeMembers{Change: raftpb.ChangeMembers_REMOVE, Id: 3})
	f.Apply(leader, "next")
}
