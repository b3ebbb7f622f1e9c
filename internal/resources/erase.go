package resources

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/descriptors"
	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/internal/platform/logging"
	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/resources/groupfile"
	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/node"
)

// A deleter is a store that can delete a member.
type deleter interface {
	Delete(group string, id node.ID) error
}

// lastWritesTimeout limits the wait for the last writes of a stopped member whose data is deleted.
const lastWritesTimeout = time.Minute

// IDFile returns the file in which a member that has joined keeps its ID.
func IDFile(dir, group string) string { return groupfile.ID(dir, group) }

// DeletionFile returns the file that records an unfinished deletion of a group, or "" without a
// directory.
func (res *Set) DeletionFile(group string) string {
	if !res.IsDurable() {
		return ""
	}
	return filepath.Join(res.dir(), fmt.Sprintf("deleting-%.8x.json", sha256.Sum256([]byte(group))))
}

// IsDurable reports whether the store is on disk, that is, a [persist.Store] or a wrapper of one.
func (res *Set) IsDurable() bool { return res.dir() != "" }

// dir returns the directory of the store, or "".
func (res *Set) dir() string {
	if store := res.disk(); store != nil {
		return store.Dir()
	}
	return ""
}

// CheckErase returns an error if the store cannot delete members.
func (res *Set) CheckErase() error {
	if _, ok := hooks.As[deleter](res.Store); !ok {
		return fmt.Errorf("the store, a %T, has no method Delete(group string, id raft.ID) error",
			res.Store)
	}
	return nil
}

// TryBury checks whether the deletion of a group could be recorded. It makes a trial write, and
// returns the error that [Set.Bury] would probably return now.
func (res *Set) TryBury(group string) error {
	if !res.IsDurable() {
		return nil
	}
	_, err := res.Tombstones(group)
	if err = cmp.Or(res.checkDir(), err); err == nil {
		err = res.retryWrite(func() error { return tombstone.TryWrite(res.dir()) })
	}
	if err != nil {
		return fmt.Errorf("the deletion could not be recorded: %w", err)
	}
	return nil
}

// retryWrite performs a small write into the directory of a durable store. It retries the write if
// no file descriptor was available, or if the disk was full and the store could free some space.
func (res *Set) retryWrite(write func() error) error {
	err := descriptors.Retry(write)
	if oserror.IsFull(err) && res.disk().MakeRoom() {
		return descriptors.Retry(write)
	}
	return err
}

// Bury writes a tombstone, which records durably that a member has left its group, or that its
// group is deleted. From then on, [Set.FinishErasing] deletes the data of a deleted group, even
// after a crash.
func (res *Set) Bury(group string, t tombstone.Tombstone) error {
	if err := res.addTombstone(group, t); err != nil {
		return fmt.Errorf("recording the deletion: %w", err)
	}
	return nil
}

// FinishErasing deletes the members of a deleted group that are still in the store, and returns the
// tombstones of the name.
func (res *Set) FinishErasing(group string) (tombstone.List, error) {
	list, err := res.Tombstones(group)
	if len(list) == 0 || res.disk() == nil {
		return list, err
	}
	for _, id := range res.disk().MembersOf(group) {
		stored, unread := res.read(group, id, 0) // fails if in use, but then it was checked
		if unread == nil && list.IsDeleted(stored.Group(), stored.Incarnation) {
			err = errors.Join(err, res.Erase(group, id))
		}
	}
	return list, err
}

// cleanedDirs lists the directories for which an actor system has already run finishDeletions.
type cleanedDirs struct {
	mu   locks.Mutex
	dirs []string // guarded by mu
}

var sharedCleanedDirs = persystem.NewSlot(func(*actor.ActorSystem) *cleanedDirs {
	return &cleanedDirs{}
})

// finishDeletions deletes the data of deleted groups that an earlier process has left behind,
// because the program may never open those names again. Other sets with the same directory wait
// until the first has finished.
func (res *Set) finishDeletions(system *actor.ActorSystem, logger hclog.Logger) {
	cleaned := sharedCleanedDirs.Of(system)
	cleaned.mu.Lock()
	defer cleaned.mu.Unlock()
	if res.disk() == nil || slices.Contains(cleaned.dirs, res.dir()) {
		return
	}
	if cleaned.dirs = append(cleaned.dirs, res.dir()); !tombstone.MayExist(res.dir()) {
		return
	}
	for _, m := range res.disk().Members() {
		if _, err := res.FinishErasing(m.Group); err != nil {
			records := logging.NewLogger(logger, system)
			records.Error("the data of a deleted group may remain", "name", m.Group, "error", err)
			records.Flush()
		}
	}
}

// Erase deletes the data of a stopped member, after [Set.CheckErase] and [Set.Bury].
func (res *Set) Erase(group string, id node.ID) error {
	if dir := res.dir(); dir != "" {
		if err := groupfile.RemoveID(dir, group); err != nil {
			return err
		}
		_ = FailureFileOf(dir, group).Save(nil) // harmless if it remains
		_ = os.Remove(res.DeletionFile(group))
	}
	res.Repair.Resolve(group)
	store, _ := hooks.As[deleter](res.Store)
	return whileInUse(lastWritesTimeout, func() error { return store.Delete(group, id) })
}

// Groups returns the names of the groups in a durable store, in order. They include those that a
// repair has emptied.
func (res *Set) Groups() (names []string, err error) {
	if res.disk() == nil {
		return nil, fmt.Errorf("a %T cannot list its groups: want a *persist.Store", res.Store)
	}
	for _, m := range res.disk().Members() {
		if len(names) > 0 && names[len(names)-1] == m.Group {
			continue
		}
		if _, err := res.FinishErasing(m.Group); err != nil {
			return nil, err
		}
		if len(res.disk().MembersOf(m.Group)) > 0 {
			names = append(names, m.Group)
		}
	}
	for _, v := range res.Repair.members() {
		names = append(names, v.Group)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
