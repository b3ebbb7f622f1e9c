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
	// ErrLocked means that another store uses the directory, in this or a different process.
	ErrLocked = errors.New("persist: another store uses the directory; stop that one first")
	// ErrClosed means that the store is closed.
	ErrClosed = errors.New("persist: the store is closed")
	// ErrDamaged matches every [*DamageError].
	ErrDamaged = format.ErrDamaged
	// ErrNoStore means that a directory has no store.
	ErrNoStore = errors.New("persist: no store")
	// ErrVersion means that a newer version has written the store.
	ErrVersion = format.ErrVersion
	// ErrClusterMismatch means that the store belongs to a different cluster.
	ErrClusterMismatch = errors.New("persist: the store belongs to another cluster")
)

// A DamageError reports data that was durable, but no longer reads as it was written. Its fields
// are the directory Dir, the File in it, the Offset in bytes, a Detail, and the Members that may be
// affected. It matches [ErrDamaged].
type DamageError = format.DamageError

// newDamageError converts d to the error that the user sees. names maps the keys of all members to
// their names. If d has no keys, or an unknown key, all members may be affected.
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
