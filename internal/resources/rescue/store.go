package rescue

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/platform/synced"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// SegmentBytes is the segment size with which this package opens a store. It is small, because the
// disk may be almost full. The next process uses its own size.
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

// changesMax limits the members of a store that are changed at a time. They share its syncs.
const changesMax = 32

// A newMember is a member to create. fill writes its data.
type newMember struct {
	group string
	id    node.ID
	fill  func(node.Storage) error
}

// CreateMember creates a durable member, whose data fill writes. After an error, there is no
// member, and no store unless the directory had one.
func CreateMember(dir, group string, id node.ID, fill func(node.Storage) error) error {
	return createAll(dir, []newMember{{group, id, fill}}, func() {})
}

// createAll is [CreateMember] for several members: it makes all or none, or leaves the directory
// marked as unfinished. It calls progress after each member, possibly from several goroutines. A
// new member replaces the existing members of its group that have no entries, or that an
// interrupted call has left.
func createAll(dir string, members []newMember, progress func()) error {
	var groups []string
	for _, m := range members {
		groups = append(groups, m.group)
	}
	slices.Sort(groups)
	return KeepOwner(dir, func() error {
		if err := prepareRepetition(dir, groups); err != nil {
			return err
		}
		return withNewStore(dir, func() error {
			return createMarked(dir, groups, members, progress)
		})
	})
}

// createMarked creates the members. It marks the directory as unfinished until all members exist,
// or until the directory is back in its earlier state after an error.
func createMarked(dir string, groups []string, members []newMember, progress func()) error {
	wasFinished, replaced := CheckFinished(dir) == nil, replaceableMembers(dir)
	var failure error // from creating the members
	err := WithStore(dir, func(s *persist.Store) error {
		if err := markUnfinished(dir, groups); err != nil {
			return err
		}
		failure = each(members, func(m newMember) error {
			defer progress()
			for _, id := range replaced[m.group] {
				if err := s.Delete(m.group, id); err != nil {
					return err
				}
			}
			return changeMember(s, m.group, m.id, m.fill)
		})
		if failure == nil {
			return nil
		}
		return each(members, func(m newMember) error { return s.Delete(m.group, m.id) })
	})
	if err == nil && (failure == nil || wasFinished) {
		err = markFinished(dir)
	}
	return cmp.Or(failure, err) // err may only repeat failure
}

// replaceableMembers returns the members in a directory that are unfinished or have no entries, by
// group. A process leaves a member without entries if it stops while it waits for the group's data.
func replaceableMembers(dir string) map[string][]node.ID {
	replaceable, unfinished := map[string][]node.ID{}, unfinishedGroups(dir)
	if found, err := persist.Inspect(dir); err == nil && found.OK() {
		for _, m := range found.Members {
			if !HasEntries(m) || slices.Contains(unfinished, m.Group) {
				replaceable[m.Group] = append(replaceable[m.Group], m.ID)
			}
		}
	}
	return replaceable
}

// changeMember opens a member, and makes its writes durable.
func changeMember(
	s *persist.Store, group string, id node.ID, write func(node.Storage) error,
) error {
	m, err := s.Open(group, id)
	if err != nil {
		return err
	}
	if err = write(m); err == nil {
		err = Commit(m)
	}
	return cmp.Or(err, m.Close())
}

// each calls f for all items, several at a time, and returns the first error.
func each[T any](items []T, f func(T) error) error {
	errs := make([]error, len(items))
	parallel.Each(len(items), changesMax, func(k int) { errs[k] = f(items[k]) })
	return cmp.Or(errs...)
}

// withNewStore makes a change. After an error, it removes a store that the change has created.
func withNewStore(dir string, change func() error) error {
	all := filepath.Join(Escape(dir), "*")
	before, _ := filepath.Glob(all) // the pattern is valid
	_, missing := os.Stat(dir)
	hadStore := HasStore(dir)
	err := change()
	if err == nil || hadStore || errors.Is(err, persist.ErrLocked) {
		return err
	}
	after, _ := filepath.Glob(all)
	for _, name := range after {
		isOurs := slices.Contains([]string{"LOCK", "snapshots"}, filepath.Base(name)) ||
			slices.Contains([]string{".wal", ".end", ".spare", ".tmp"}, filepath.Ext(name))
		if isOurs && !slices.Contains(before, name) {
			_ = os.RemoveAll(name)
		}
	}
	if marker := filepath.Join(dir, unfinishedFile); !slices.Contains(before, marker) {
		synced.Dir(dir)
		_ = os.Remove(marker) // last, once the members' removal is durable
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
