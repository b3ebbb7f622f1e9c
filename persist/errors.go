package persist

import (
	"errors"
	"maps"
	"slices"

	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay"
)

// Errors of [Open], [Inspect] and the methods of [Store].
var (
	// ErrLocked means that another store uses the directory, in this process or another one.
	ErrLocked = errors.New("persist: another store uses the directory; stop that one first")
	// ErrClosed means that the store is closed.
	ErrClosed = errors.New("persist: the store is closed")
	// ErrDamaged matches every [*DamageError].
	ErrDamaged = format.ErrDamaged
	// ErrNoStore means that a directory has no store.
	ErrNoStore = errors.New("persist: no store")
	// ErrVersion means that a newer version has written the store.
	ErrVersion = format.ErrVersion
	// ErrClusterMismatch means that the store belongs to another cluster.
	ErrClusterMismatch = errors.New("persist: the store belongs to another cluster")
)

// A DamageError reports damaged data: it was durable, and is not as it was written. It has the
// directory Dir, the File in it, the Offset in bytes, a Detail, and the Members that may be
// affected. It matches [ErrDamaged].
type DamageError = format.DamageError

// newDamageError reports damage to the user. names are those of all members, by key. If the keys of
// the damage are unknown, all members may be affected.
func newDamageError(dir string, d *replay.Damage, names memberNames) *DamageError {
	var members []MemberName
	for _, key := range d.Keys {
		if name, ok := names[key]; ok {
			members = append(members, name)
		}
	}
	if len(members) == 0 || len(members) < len(d.Keys) {
		members = slices.Collect(maps.Values(names))
	}
	slices.SortFunc(members, compareNames)
	return &DamageError{
		Dir: dir, File: d.File, Offset: d.Offset, Detail: d.Detail, Members: members,
	}
}
