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

// A DamageError reports data that was durable, but no longer reads as it was written.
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
	running := ""
	if filepath.Ext(e.File) == ".snap" { // only the running member may have the state
		running = "If the member is running, do not stop it, but propose any command: it then " +
			"replaces the snapshot. "
	}
	return fmt.Sprintf("persist: %s/%s is damaged at offset %d: %s; affected members: %s. "+
		"Nothing has been changed. For more, run: raftctl wal verify %[1]s. %[6]s"+
		"To keep the intact data, as of a lone member or of a copy of a running store, run: "+
		"raftctl recover %[1]s --all --into NEW-DIR. To get the data from a working quorum "+
		"instead, run: raftctl wal repair %[1]s",
		e.Dir, e.File, e.Offset, e.Detail, affected, running)
}

// Is reports whether target is [ErrDamaged] or EBADMSG, which file systems return for a wrong
// checksum. A member recognizes damage by EBADMSG, because it does not import the store.
func (e *DamageError) Is(target error) bool {
	return target == ErrDamaged || target == syscall.EBADMSG
}
