package resources

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"syscall"

	"example.com/raftactor/internal/resources/rescue"
)

// CheckWritable returns an error if the store could not be opened again, because its files or
// directories have become read-only. A running store may not notice: it has its files open.
func (res *Set) CheckWritable() error {
	if !res.IsDurable() {
		return nil
	}
	// These are AT_FDCWD, R_OK|W_OK and AT_EACCESS, which package syscall does not export.
	const workingDir, readAndWrite, effectiveUser = -100, 6, 0x200
	number := strings.Repeat("[0-9a-f]", 16)
	for _, pattern := range []string{"", "snapshots", lockName, number + ".wal", number + ".end"} {
		paths, _ := filepath.Glob(filepath.Join(rescue.Escape(res.dir()), pattern)) // always valid
		for _, path := range paths {
			err := syscall.Faccessat(workingDir, path, readAndWrite, effectiveUser)
			if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
				return fmt.Errorf("it cannot write %s: %w", path, err)
			}
		}
	}
	return nil
}
