package kvstore

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"sync"

	hashicorp "github.com/hashicorp/raft"
)

// An OldStore is the store as a state machine of hashicorp/raft.
type OldStore struct {
	mu    sync.Mutex
	items map[string]Item // guarded by mu
}

// NewOldStore returns an empty store.
func NewOldStore() *OldStore { return &OldStore{items: map[string]Item{}} }

// Items returns a copy of the state.
func (s *OldStore) Items() map[string]Item {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.items)
}

// Summary returns the summary of the state.
func (s *OldStore) Summary() Summary {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Summarize(maps.All(s.items))
}

// Apply applies a [Put] in JSON.
func (s *OldStore) Apply(entry *hashicorp.Log) any {
	var p Put
	if err := json.Unmarshal(entry.Data, &p); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.items[p.Key] = Item{p.Value, entry.Index}
	return entry.Index
}

// Snapshot implements [hashicorp.FSM].
func (s *OldStore) Snapshot() (hashicorp.FSMSnapshot, error) { return oldSnapshot(s.Items()), nil }

// Restore implements [hashicorp.FSM].
func (s *OldStore) Restore(snapshot io.ReadCloser) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.items)
	return json.NewDecoder(snapshot).Decode(&s.items)
}

type oldSnapshot map[string]Item

func (s oldSnapshot) Persist(sink hashicorp.SnapshotSink) error {
	if err := json.NewEncoder(sink).Encode(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (oldSnapshot) Release() {}
