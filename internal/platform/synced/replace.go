package synced

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	"example.com/raftactor/internal/platform/osfile"
)

// Options adjusts a call of [Replace]. The zero value is valid.
type Options struct {
	// TempPattern names the temporary file, as for [os.CreateTemp]. If it is empty, the temporary
	// file is the final name with ".tmp", and the next call overwrites the remains of a crash.
	TempPattern string
	// Check, if set, gets the path of the complete temporary file. An error prevents the rename.
	Check func(temporary string) error
	// RequireDirSync makes Replace fail if the directory cannot be synced. The file then already
	// has its new content.
	RequireDirSync bool
}

// Replace creates or replaces a file atomically: after a crash, the file has its former content, or
// all output of write. Replace fills a temporary file in the same directory, syncs it and renames
// it. After a failure, it removes the temporary file.
//
// Unlike with [WriteFile], the file is always a new one, with the mode 0600 and the caller as its
// owner. Replace also fails if the file cannot be synced, because a crash could then lose both
// contents.
func Replace(name string, o Options, write func(io.Writer) error) error {
	file, err := o.createTemp(name)
	if err != nil {
		return err
	}
	err = errors.Join(write(file), file.Sync(), file.Close())
	if err == nil && o.Check != nil {
		err = o.Check(file.Name())
	}
	if err == nil {
		err = osfile.Rename(file.Name(), name)
	}
	if err != nil {
		_ = os.Remove(file.Name()) // err has the cause, and a crash may leave this file, too
		return err
	}
	if o.RequireDirSync {
		return osfile.SyncDir(filepath.Dir(name))
	}
	Dir(filepath.Dir(name))
	return nil
}

func (o Options) createTemp(name string) (*os.File, error) {
	if o.TempPattern != "" {
		return os.CreateTemp(filepath.Dir(name), o.TempPattern)
	}
	return os.OpenFile(name+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
}
