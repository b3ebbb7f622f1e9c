//go:build !windows

package osfile

import (
	"errors"
	"os"
)

// Open opens a file for reading. The file can be renamed and removed meanwhile.
func Open(name string) (*os.File, error) { return os.Open(name) }

// Rename renames a file or a directory, and replaces a file that has the new name.
func Rename(old, new string) error { return os.Rename(old, new) }

// Remove removes a file or an empty directory.
func Remove(name string) error { return os.Remove(name) }

// SyncDir makes the names in a directory durable.
func SyncDir(name string) error {
	dir, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// IsReserved reports whether this system forbids a name for an ordinary file.
func IsReserved(string) bool { return false }
