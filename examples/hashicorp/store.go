// Package kvstore is a key-value store that has moved from hashicorp/raft to raftactor.
//
// old.go has the state machine for hashicorp/raft, and store.go the one that replaces it. The test
// fills a group of the first kind, and moves its data. docs/moving-in.md is the guide.
package kvstore

import (
	"encoding/json"
	"errors"
	"fmt"

	hashicorp "github.com/hashicorp/raft"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// An Item is a value with the index of the command that has set it.
type Item struct {
	Value    string
	Revision uint64
}

// A Store is the replicated state. It needs no lock, and no code for snapshots.
type Store struct{ Items raftactor.Map[string, Item] }

// A Put is the command that sets a key.
type Put struct {
	raftactor.Meta
	Key, Value string
}

// Apply applies a command, and returns the new revision of its key.
func Apply(s *Store, p Put) (revision uint64, err error) {
	s.Items.Set(p.Key, Item{p.Value, p.Index})
	return p.Index, nil
}

// ImportSnapshot returns the import of the newest snapshot of the old group.
func ImportSnapshot(snapshots hashicorp.SnapshotStore) *raftactor.Import {
	return raftactor.NewImport(func(store *Store) (raft.Index, error) {
		all, err := snapshots.List() // the newest is the first
		if err != nil {
			return 0, fmt.Errorf("listing the old snapshots: %w", err)
		}
		if len(all) == 0 {
			return 0, errors.New("the old group has no snapshot: call Snapshot on its leader")
		}
		meta, data, err := snapshots.Open(all[0].ID)
		if err != nil {
			return 0, fmt.Errorf("opening the old snapshot: %w", err)
		}
		defer data.Close()
		return raft.Index(meta.Index), json.NewDecoder(data).Decode(&store.Items)
	})
}
