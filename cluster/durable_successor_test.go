package raftcluster

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	raftnode "example.com/raftactor/node"
)

// A pausingStore pauses the next member of a partition that votes for itself.
type pausingStore struct {
	raft.Store
	pause *atomic.Int64
}

func (s pausingStore) Open(group string, id raft.ID) (raftnode.Storage, error) {
	storage, err := s.Store.Open(group, id)
	if err != nil || !strings.Contains(group, ".durable.") {
		return storage, err
	}
	return &pausingStorage{Storage: storage, id: id, pause: s.pause}, nil
}

type pausingStorage struct {
	raftnode.Storage
	id    raft.ID
	term  raft.Term
	pause *atomic.Int64
}

func (s *pausingStorage) Sync(sequence uint64, done func(uint64, error)) bool {
	if state := s.Log().HardState(); state.Vote == s.id && state.Term > s.term {
		s.term = state.Term
		time.Sleep(time.Duration(s.pause.Swap(0)))
	}
	return s.Storage.Sync(sequence, done)
}

func TestADrainWhoseSuccessorPausesRepeatsNoTurn(t *testing.T) {
	for _, d := range []time.Duration{800 * time.Millisecond, 3 * time.Second, 5 * time.Second} {
		t.Run(d.String(), func(t *testing.T) {
			simulateWith(t, 3, onePartition, func(e *estate) {
				var pause atomic.Int64
				e.crash(e.machines...)
				for _, m := range e.machines {
					m.options.Raft.Dir = ""
					m.options.Raft.Store = pausingStore{raft.NewMemoryStore(), &pause}
				}
				e.start(e.machines...)
				time.Sleep(spreadTime)
				leader := e.leaderOf("ann")
				const turns = 8
				e.call("ann", strings.Repeat("tell bob charge mail, sleep 1s, add 1;", turns))
				time.Sleep(500 * time.Millisecond)
				pause.Store(int64(d))
				if err := raftactor.Drain(e.Context(), leader.System); err != nil {
					e.Error(err)
				}
				e.awaitAccount("bob", turns)
				e.expectCharges(strings.Fields(strings.Repeat("mail ", turns))...)
			})
		})
	}
}

// A replica manager's request to remove another member arrives like this if that member has just
// taken over.
func TestALeaderThatLosesItsVoteRepeatsNoTurn(t *testing.T) {
	for name, change := range map[string]func(*raft.Client, context.Context, raft.ID) error{
		"removed": (*raft.Client).RemoveMember,
		"demoted": (*raft.Client).Demote,
	} {
		t.Run(name, func(t *testing.T) {
			simulateOnePartition(t, func(e *estate) {
				leader := e.leaderOf("ann")
				member := actor.NewPID(leader.Address, raft.Name("test.durable.0-of-1", 0))
				client := raft.NewClient(e.besides(leader).System, member)
				defer client.Close()
				status, err := client.Status(e.Context(), member)
				if err != nil {
					e.Fatal(err)
				}
				const turns = 4
				e.call("ann", strings.Repeat("tell bob charge mail, sleep 1s, add 1;", turns))
				time.Sleep(500 * time.Millisecond)
				if err := change(client, e.Context(), raft.ID(status.Id)); err != nil {
					e.Error(err)
				}
				e.awaitAccount("bob", turns)
				e.expectCharges(strings.Fields(strings.Repeat("mail ", turns))...)
			})
		})
	}
}
