package format

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
)

// ErrDamaged matches every [*DamageError].
var ErrDamaged = errors.New("persist: damaged")

// A DamageError reports damaged data: it was durable, and is not as it was written.
type DamageError struct {
	// Dir is the directory of the store, and File the name in it.
	Dir, File string
	// Offset is the position of the damage in the file, in bytes.
	Offset int64
	// Detail describes the damage.
	Detail string
	// Members are the members that may be affected.
	Members []Member
}

func (e *DamageError) Error() string {
	affected := "unknown"
	if len(e.Members) > 0 {
		affected = strings.Trim(fmt.Sprint(e.Members), "[]")
	}
	remedy := "To repair the store"
	if filepath.Ext(e.File) == ".snap" { // the member's machine may have the only good copy
		remedy = "If the member is running, do not stop it, but propose any command: it then " +
			"replaces the snapshot. Otherwise, to repair the store"
	}
	return fmt.Sprintf("persist: %s/%s is damaged at offset %d: %s; affected members: %s. "+
		"Nothing has been changed. For more, run: raftctl wal verify %s. %s, "+
		"run: raftctl wal repair %s",
		e.Dir, e.File, e.Offset, e.Detail, affected, e.Dir, remedy, e.Dir)
}

// Is reports whether target is [ErrDamaged] or EBADMSG, the error of file systems for a wrong
// checksum. A member recognizes damage by the latter, because it does not import the store.
func (e *DamageError) Is(target error) bool {
	return target == ErrDamaged || target == syscall.EBADMSG
}
