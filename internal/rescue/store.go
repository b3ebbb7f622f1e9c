package rescue

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// SegmentBytes is small, because the disk may be almost full. The next process uses its own size.
const SegmentBytes = 1 << 20

// WithStore opens a store for a change.
func WithStore(dir string, change func(*persist.Store) error) error {
	s, err := persist.Open(dir, persist.Options{
		Logger: hclog.NewNullLogger(), SegmentBytes: SegmentBytes,
	})
	if err != nil {
		return err
	}
	return cmp.Or(change(s), s.Close())
}

// CreateMember makes a durable member with the writes of fill. After an error, there is no member,
// and no store unless the directory had one.
func CreateMember(dir, group string, id node.ID, fill func(node.Storage) error) error {
	return KeepOwner(dir, func() error { return createMember(dir, group, id, fill) })
}

func createMember(dir, group string, id node.ID, fill func(node.Storage) error) error {
	all := filepath.Join(Escape(dir), "*")
	before, _ := filepath.Glob(all) // the pattern is valid
	_, missing := os.Stat(dir)
	hadStore := HasStore(dir)
	err := WithStore(dir, func(s *persist.Store) error {
		m, err := s.Open(group, id)
		if err != nil {
			return err
		}
		if err = fill(m); err == nil {
			err = Commit(m)
		}
		if err != nil {
			return cmp.Or(err, m.Close(), s.Delete(group, id)) // a failed store repeats its error
		}
		return m.Close()
	})
	if err == nil || hadStore || errors.Is(err, persist.ErrLocked) {
		return err
	}
	after, _ := filepath.Glob(all)
	for _, name := range after {
		isOurs := slices.Contains([]string{"LOCK", "snapshots"}, filepath.Base(name)) ||
			slices.Contains([]string{".wal", ".spare", ".tmp"}, filepath.Ext(name))
		if isOurs && !slices.Contains(before, name) {
			_ = os.RemoveAll(name)
		}
	}
	if errors.Is(missing, os.ErrNotExist) {
		_ = os.Remove(dir)
	}
	return err
}

// Commit waits until the writes to a log are durable.
func Commit(m node.Storage) error {
	done := make(chan error, 1)
	if m.Sync(1, func(_ uint64, err error) { done <- err }) {
		return nil
	}
	return <-done
}
