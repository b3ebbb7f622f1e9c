package client

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
)

// A mergingStore syncs on a goroutine of its own: what comes while it is at work is answered by one report, with the
// highest number, and often before Sync has returned.
type mergingStore struct{ config.Store }

func (s mergingStore) Open(group string, id node.ID) (node.Storage, error) {
	storage, err := s.Store.Open(group, id)
	if err != nil {
		return nil, err
	}
	m := &mergingStorage{Storage: storage, wake: make(chan struct{}, 1), stopped: make(chan struct{})}
	go m.run()
	return m, nil
}

type mergingStorage struct {
	node.Storage
	wake, stopped chan struct{}

	mu sync.Mutex
	// Guarded by mu.
	wanted uint64
	done   func(uint64, error)
}

func (m *mergingStorage) Sync(seq uint64, done func(uint64, error)) bool {
	m.mu.Lock()
	m.wanted, m.done = seq, done
	m.mu.Unlock()
	select {
	case m.wake <- struct{}{}:
	default:
	}
	return false
}

func (m *mergingStorage) run() {
	defer close(m.stopped)
	reported := uint64(0)
	for range m.wake {
		m.mu.Lock()
		wanted, done := m.wanted, m.done
		m.mu.Unlock()
		if wanted > reported {
			done(wanted, nil)
			reported = wanted
		}
	}
}

func (m *mergingStorage) Close() error {
	close(m.wake)
	<-m.stopped
	return m.Storage.Close()
}

func TestAStorageMayMergeSyncsOnItsOwnGoroutine(t *testing.T) {
	g := actortest.NewRealGroup(t, 3)
	g.Configure = func(c *config.Config) { c.Store = mergingStore{c.Store} }
	for _, m := range g.Members {
		g.Stop(m.ID)
	}
	for _, m := range g.Members {
		g.Spawn(m.ID)
	}
	client := New(g.System, slices.Collect(maps.Values(g.PIDs))...)
	defer client.Close()
	const clients, each = 8, 50
	var all sync.WaitGroup
	for c := range clients {
		all.Go(func() {
			for i := range each {
				if _, err := client.Propose(actortest.Within(t, actortest.HangTimeout),
					fmt.Append(nil, c, " ", i)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	for id := range g.PIDs {
		g.WaitFor("everything is applied", func() bool {
			return len(g.Machines[id].All()) == clients*each
		})
	}
}
