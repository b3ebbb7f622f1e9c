// Package synced changes files outside a store so that the change survives a power cut.
//
// Each function returns after it has synced the file and its directory. Unlike a store, these files
// may be on any file system, such as a network share with backups. A sync that the file system does
// not support is therefore not an error. A simulated disk cuts the power only for its store, so
// other files on it get no sync. [Replace] is stricter: its comment has the differences.
package synced

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"example.com/raftactor/internal/platform/descriptors"
	"example.com/raftactor/internal/platform/disk"
	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/internal/platform/osfile"
)

// WriteFile is a durable [os.WriteFile]. It writes in place, so that a file keeps its owner, its
// mode and its links. A crash during the call may leave the file empty.
func WriteFile(name string, data []byte, mode fs.FileMode) error {
	file, err := descriptors.Open(func(name string) (*os.File, error) {
		return os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	}, name)
	if err != nil {
		return err
	}
	if _, err = file.Write(data); err == nil {
		err = syncFile(file)
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	Dir(filepath.Dir(name))
	return nil
}

// Remove is a durable [osfile.Remove].
func Remove(name string) error {
	if err := osfile.Remove(name); err != nil {
		return err
	}
	Dir(filepath.Dir(name))
	return nil
}

// Rename is a durable [osfile.Rename] within one directory.
func Rename(old, new string) error {
	if err := osfile.Rename(old, new); err != nil {
		return err
	}
	Dir(filepath.Dir(new))
	return nil
}

// MkdirAll is a durable [os.MkdirAll].
func MkdirAll(dir string, mode fs.FileMode) error {
	var parents []string // the parents of the directories that will be created
	for name := filepath.Clean(dir); name != filepath.Dir(name); name = filepath.Dir(name) {
		if _, err := os.Lstat(name); err == nil {
			break
		}
		parents = append(parents, filepath.Dir(name))
	}
	if err := os.MkdirAll(dir, mode); err != nil {
		return err
	}
	for _, parent := range parents {
		Dir(parent)
	}
	return nil
}

// Dir makes the names in a directory durable, if that is possible. It ignores all errors, because
// file systems that cannot sync a directory report that in many ways.
func Dir(dir string) {
	if disk.Below(dir) == nil {
		_ = descriptors.Retry(func() error { return osfile.SyncDir(dir) })
	}
}

func syncFile(file *os.File) error {
	if disk.Below(file.Name()) != nil {
		return nil
	}
	if info, err := file.Stat(); err == nil && !info.Mode().IsRegular() { // a pipe or a device
		return nil
	}
	err := file.Sync()
	if errors.Is(err, errors.ErrUnsupported) || oserror.Is(err, syscall.EINVAL) {
		return nil
	}
	return err
}
