package vfs

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"

	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/internal/platform/osfile"
)

// Permissions of new directories and files.
const (
	dirMode  fs.FileMode = 0o700
	fileMode fs.FileMode = 0o600
)

// OS is the file system of the host.
type OS struct{}

var _ FS = OS{}

// MkdirAll implements [FS].
func (o OS) MkdirAll(dir string) error {
	dir = filepath.Clean(dir)
	parent := filepath.Dir(dir)
	err := os.Mkdir(dir, dirMode)
	if errors.Is(err, fs.ErrNotExist) && parent != dir { // on Windows, a drive may be missing
		if err := o.MkdirAll(parent); err != nil {
			return err
		}
		err = os.Mkdir(dir, dirMode)
	}
	isNew := err == nil
	if info, statErr := os.Stat(dir); !isNew && (statErr != nil || !info.IsDir()) {
		return err
	}
	// Sync the parent even if the directory exists, because the process that created it may have
	// been killed before its sync. That process could sync the parent, so this one can, too. If the
	// parent cannot be synced, as may be the case for a mount point, an existing directory is fine.
	err = o.SyncDir(parent)
	if !isNew && cannotSync(err) {
		return nil
	}
	return err
}

// cannotSync reports whether a sync failed because it is unsupported or not permitted there, as
// opposed to a disk error.
func cannotSync(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) ||
		oserror.Is(err, syscall.EINVAL, syscall.EROFS)
}

// Create implements [FS].
func (OS) Create(name string) (File, error) {
	return opened(os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, fileMode))
}

// OpenWritable implements [FS].
func (OS) OpenWritable(name string) (File, error) { return opened(os.OpenFile(name, os.O_RDWR, 0)) }

// Open implements [FS].
func (OS) Open(name string) (File, error) { return opened(osfile.Open(name)) }

func opened(f *os.File, err error) (File, error) {
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

// Rename implements [FS].
func (OS) Rename(old, new string) error { return osfile.Rename(old, new) }

// Remove implements [FS].
func (OS) Remove(name string) error { return osfile.Remove(name) }

// ReadDir implements [FS].
func (OS) ReadDir(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	names := make([]string, 0, len(entries))
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

// SyncDir implements [FS].
func (OS) SyncDir(dir string) error { return osfile.SyncDir(dir) }

// Lock implements [FS].
func (OS) Lock(name string) (io.Closer, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, fileMode)
	if err != nil {
		return nil, err
	}
	if err := lock(f); err != nil {
		f.Close()
		return nil, err
	}
	return lockedFile{f}, nil
}

type lockedFile struct{ *os.File }

// Close releases the lock explicitly. Closing the file is not enough, because a child process
// shares the lock between fork and exec.
func (f lockedFile) Close() error { return errors.Join(unlock(f.File), f.File.Close()) }

// bootID is cached after the first read, because a later read may find no free file descriptor.
var bootID atomic.Pointer[string]

// BootID implements [FS].
func (OS) BootID() string {
	if bootID.Load() == nil {
		id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
		if err != nil {
			return ""
		}
		bootID.Store(new(strings.TrimSpace(string(id))))
	}
	return *bootID.Load()
}

type osFile struct{ *os.File }

// Size implements [File].
func (f osFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// Truncate implements [File].
func (f osFile) Truncate(size int64) error {
	if now, err := f.Size(); err == nil && now < size {
		return extend(f.File, now, size)
	}
	return f.File.Truncate(size)
}

// Sync implements [File].
func (f osFile) Sync() error { return datasync(f.File) }
