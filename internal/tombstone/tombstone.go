// Package tombstone records what remains of a member whose data was deleted: enough to recognize
// the other members of its group. persist/FORMAT.md describes the files.
package tombstone

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/raftactor/node"
)

// A Tombstone describes the deleted storage of a member.
type Tombstone struct {
	// Group is zero if the member did not know the id of its group.
	Group       node.GroupID
	Incarnation node.Incarnation
	// HasLeft: the member has left a group that still runs. Otherwise the group was deleted.
	HasLeft bool
}

// A List has the tombstones of one group name, the oldest first.
type List []Tombstone

// listMax limits the tombstones of one name.
const listMax = 32

// With returns a list with a further tombstone.
func (l List) With(t Tombstone) List {
	return append(slices.Clone(l[max(0, len(l)+1-listMax):]), t)
}

// IsDeleted reports whether a group was deleted. Where its id is not known, the incarnation of the
// deleted storage identifies it. The id decides otherwise, because a recovery keeps the storage.
func (l List) IsDeleted(group node.GroupID, storage node.Incarnation) bool {
	return slices.ContainsFunc(l, func(t Tombstone) bool {
		if group != 0 && t.Group != 0 {
			return !t.HasLeft && t.Group == group
		}
		return !t.HasLeft && t.Incarnation == storage
	})
}

// Left returns the newest tombstone, if that is of a member that has left its group.
func (l List) Left() (t Tombstone, ok bool) {
	if len(l) == 0 || !l[len(l)-1].HasLeft {
		return Tombstone{}, false
	}
	return l[len(l)-1], true
}

// Subdir is the directory in a store that has a file for each name with tombstones.
const Subdir = "deleted"

const lineFormat = "group=%x incarnation=%x left=%t\n"

// Read returns the tombstones of a name in the directory of a store.
func Read(dir, name string) (List, error) {
	if !node.IsGroupName(name) {
		return nil, nil
	}
	file := filepath.Join(dir, Subdir, name)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var list List
	for line := range strings.Lines(string(text)) {
		var t Tombstone
		_, err := fmt.Sscanf(line, lineFormat, &t.Group, &t.Incarnation, &t.HasLeft)
		if err != nil {
			return nil, fmt.Errorf("%s is damaged (%w): remove it, when no member of a deleted "+
				"group %q is left", file, err, name)
		}
		list = append(list, t)
	}
	return list, err
}

// Write replaces the tombstones of a name, durably and all at once.
func Write(dir, name string, list List) error {
	var text []byte
	for _, t := range list {
		text = fmt.Appendf(text, lineFormat, uint64(t.Group), uint64(t.Incarnation), t.HasLeft)
	}
	subdir := filepath.Join(dir, Subdir)
	if err := os.MkdirAll(subdir, 0o700); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(subdir, "."+name)) // no group's name begins with a dot
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), filepath.Join(subdir, name))
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return errors.Join(syncDir(subdir), syncDir(dir))
}

func syncDir(name string) error {
	dir, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
