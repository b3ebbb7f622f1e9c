package kvstore

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"

	hashicorp "github.com/hashicorp/raft"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// SummaryFile has the [Summary] that the old leader has reported, in JSON.
const SummaryFile = "summary.json"

// ImportFrom returns the import of the newest snapshot of the old group. dir has the old leader's
// directory "snapshots", and the [SummaryFile].
//
// A snapshot does not show that it is out of date: it may be that of a follower, or from before the
// last writes. So the import fails unless it has exactly the data that the leader has reported.
func ImportFrom(dir string) *raftactor.Import {
	return raftactor.NewImport(func(store *Store) (raft.Index, error) {
		reported, err := readSummary(filepath.Join(dir, SummaryFile))
		if err != nil {
			return 0, fmt.Errorf("reading the old leader's summary: %w", err)
		}
		meta, data, err := openNewest(dir)
		if err != nil {
			return 0, fmt.Errorf("opening the old snapshot: %w", err)
		}
		defer data.Close()
		if meta.Index < reported.Revision {
			return 0, fmt.Errorf("the snapshot %s ends at index %d, and the old leader has "+
				"reported %d: take another one there, and copy it", meta.ID, meta.Index,
				reported.Revision)
		}
		if err := readItems(data, store); err != nil {
			return 0, fmt.Errorf("reading the snapshot %s: %w", meta.ID, err)
		}
		if got := Summarize(store.Items.All()); got != reported {
			return 0, fmt.Errorf("the snapshot %s has %+v, and the old leader has reported %+v: "+
				"stop all writes, and begin the move again", meta.ID, got, reported)
		}
		return raft.Index(meta.Index), nil
	})
}

func readSummary(file string) (s Summary, err error) {
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	return s, err
}

func openNewest(dir string) (*hashicorp.SnapshotMeta, io.ReadCloser, error) {
	snapshots, err := hashicorp.NewFileSnapshotStore(dir, 1, io.Discard)
	if err != nil {
		return nil, nil, err
	}
	all, err := snapshots.List() // the newest is the first
	if err != nil {
		return nil, nil, err
	}
	if len(all) == 0 {
		return nil, nil, fmt.Errorf("%s has none: copy those of the old leader", dir)
	}
	return snapshots.Open(all[0].ID)
}

// readItems decodes one item at a time. A single Decode would hold the whole text and a Go map of
// all items, beside the state.
func readItems(snapshot io.Reader, store *Store) error {
	decoder := json.NewDecoder(snapshot)
	if _, err := decoder.Token(); err != nil { // {
		return err
	}
	for decoder.More() {
		token, err := decoder.Token()
		if err != nil {
			return err
		}
		key, ok := token.(string)
		if !ok {
			return fmt.Errorf("got %v, want a key", token)
		}
		var item Item
		if err := decoder.Decode(&item); err != nil {
			return err
		}
		store.Items.Set(key, item)
	}
	_, err := decoder.Token() // }
	return err
}
