package raft

import (
	"errors"
	"strings"
	"testing"

	"example.com/raftactor/node"
)

// TestOtherFoundingMembersAreRefusedBySpawn: nothing has been started then, and the store is free for a start with the
// right ones.
func TestOtherFoundingMembersAreRefusedBySpawn(t *testing.T) {
	f, _ := newGroup(t)
	f.stop(3)
	cfg := f.config(3)
	cfg.Members = []Member{{ID: 1}, {ID: 3}}
	_, err := Spawn(f.system.Root, cfg, newJournal)
	var refused *FoundingError
	if !errors.Is(err, ErrFounding) || !errors.As(err, &refused) {
		t.Fatalf("got %v, want a FoundingError", err)
	}
	for _, want := range []string{"member 3", "{1 3}", "{1 2 3}"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q does not say %q", err, want)
		}
	}
	f.expectGone(3)
	f.spawn(3, &journal{})
	f.stop(3)
	cfg = f.config(3)
	cfg.Members = nil
	if _, err := Spawn(f.system.Root, cfg, newJournal); err != nil {
		t.Errorf("without founding members: %v", err)
	}
}

func TestAJoinerThatComesBackAsAFounderIsRefusedBySpawn(t *testing.T) {
	f, leader := newGroup(t)
	f.spawnJoiner(4, &journal{})
	done[*MembersChanged](f, leader, addLearner(4, "host-4"))
	f.pass(5)
	f.stop(4)
	cfg := f.config(4)
	cfg.Members = append(cfg.Members, Member{ID: 4})
	if _, err := Spawn(f.system.Root, cfg, newJournal); !errors.Is(err, ErrFounding) || !strings.Contains(err.Error(), "joined") {
		t.Fatalf("got %v, want ErrFounding", err)
	}
	f.spawnJoiner(4, &journal{})
}

// A migrated group has entries, but no group id yet.
func TestAFoundingWithEntriesAdvisesToRemoveTheMissingMember(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	for _, id := range []ID{1, 2} {
		f.spawn(id, &journal{})
		f.settle()
		f.stop(id)
		storage, err := f.store(id).Open("g", id)
		if err != nil {
			t.Fatal(err)
		}
		err = storage.Log().Append([]node.Entry{{Index: 2, Term: 1, Kind: node.EntryEmpty}})
		storage.Sync(1, func(uint64, error) {})
		f.settle()
		if err := errors.Join(err, storage.Close()); err != nil {
			t.Fatal(err)
		}
		f.spawn(id, &journal{})
	}
	f.until("a leader", func() bool { return f.leader() != 0 })
	f.pass(60)
	leader := f.leader()
	detail := f.problemOf(leader, Problem_FOUNDING).GetDetail()
	if !strings.Contains(detail, "members remove") || strings.Contains(detail, "empty") {
		t.Errorf("got %q, want the advice to remove member 3", detail)
	}
	done[*MembersChanged](f, leader, &ChangeMembers{Change: ChangeMembers_REMOVE, Id: 3})
	f.apply(leader, "next")
}
