package osfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/windows"

	"example.com/raftactor/internal/platform/oserror"
)

const (
	// patience limits the wait for a file that is open elsewhere. A virus scanner or an indexer
	// opens each new file for a moment.
	patience = 2 * time.Second
	// pause is the time between two attempts. Windows offers no way to wait until a file is closed.
	pause = 10 * time.Millisecond
)

// Open opens a file for reading. The file can be renamed and removed meanwhile, but not replaced.
func Open(name string) (*os.File, error) { return openShared(name, windows.GENERIC_READ) }

// Rename renames a file or a directory, and replaces a file that has the new name. It waits a
// little if one of them is open.
func Rename(old, new string) error {
	// Access is denied if the replaced file is open, or a file in the renamed directory.
	return retry(func() error { return os.Rename(old, new) },
		windows.ERROR_SHARING_VIOLATION, windows.ERROR_ACCESS_DENIED)
}

// Remove removes a file or an empty directory. It waits a little if the file is open.
func Remove(name string) error {
	return retry(func() error { return os.Remove(name) }, windows.ERROR_SHARING_VIOLATION)
}

// SyncDir makes the names in a directory durable.
func SyncDir(name string) error {
	// A flush needs the right to add either files or directories. In C:\, users have only the right
	// to add directories, so GENERIC_WRITE would be denied.
	const addSubdirectory = windows.FILE_APPEND_DATA
	dir, err := openShared(name, addSubdirectory)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// IsReserved reports whether this system forbids a name for an ordinary file. A name such as "con"
// is a device, and before Windows 11 so is "con.txt". A colon begins the name of a stream, and dots
// and spaces at the end are dropped.
func IsReserved(name string) bool {
	return !filepath.IsLocal(name) || strings.TrimRight(name, ". ") != name
}

// openShared opens an existing file or directory. Unlike [os.Open], it lets others delete it.
func openShared(name string, access uint32) (*os.File, error) {
	const (
		shareAll = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
		alsoDirs = windows.FILE_FLAG_BACKUP_SEMANTICS
	)
	path, err := windows.UTF16PtrFromString(name)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	handle, err := windows.CreateFile(path, access, shareAll, nil, windows.OPEN_EXISTING,
		alsoDirs, 0)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	return os.NewFile(uintptr(handle), name), nil
}

// retry repeats an operation while it fails with one of the codes.
func retry(operation func() error, codes ...syscall.Errno) error {
	err := operation()
	for start := time.Now(); oserror.Is(err, codes...) && time.Since(start) < patience; {
		time.Sleep(pause)
		err = operation()
	}
	return err
}
