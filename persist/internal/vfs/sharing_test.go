package vfs_test

import (
	"errors"
	"io"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"

	"example.com/raftactor/persist/internal/simfs"
	"example.com/raftactor/persist/internal/vfs"
)

func TestTheSimulationHasTheRulesOfWindowsForOpenFiles(t *testing.T) {
	read := func(fs vfs.FS, name string) (io.Closer, error) { return fs.Open(name) }
	write := func(fs vfs.FS, name string) (io.Closer, error) { return fs.OpenWritable(name) }
	rename := func(fs vfs.FS, name string) error { return fs.Rename(name, name+".old") }
	replace := func(fs vfs.FS, name string) error { return fs.Rename(name+".new", name) }
	for name, c := range map[string]struct {
		open      func(fs vfs.FS, name string) (io.Closer, error)
		change    func(fs vfs.FS, name string) error
		isAllowed bool
	}{
		"rename beside a reader":  {read, rename, true},
		"remove beside a reader":  {read, vfs.FS.Remove, true},
		"replace beside a reader": {read, replace, false},
		"rename beside a writer":  {write, rename, false},
		"remove beside a writer":  {write, vfs.FS.Remove, false},
		"replace beside a writer": {write, replace, false},
		"remove a lock":           {vfs.FS.Lock, vfs.FS.Remove, false},
	} {
		check := func(t *testing.T, fs vfs.FS, isAllowed bool) {
			path := newFiles(t, fs)
			file, err := c.open(fs, path)
			noError(t, err)
			err = c.change(fs, path)
			noError(t, file.Close())
			if (err == nil) != isAllowed {
				t.Errorf("%T: got %v, want success: %v", fs, err, isAllowed)
			}
			if err != nil {
				noError(t, c.change(fs, path))
			}
		}
		t.Run(name, func(t *testing.T) {
			check(t, simfs.New(), c.isAllowed)
			synctest.Test(t, func(t *testing.T) { // a change waits before it fails
				check(t, vfs.OS{}, c.isAllowed || runtime.GOOS != "windows")
			})
		})
	}
}

// Windows frees the name at once only on some file systems, so there is nothing to compare.
func TestARemovedFileKeepsItsNameInTheSimulationWhileItIsOpen(t *testing.T) {
	fs := simfs.New()
	path := newFiles(t, fs)
	reader, err := fs.Open(path)
	noError(t, err)
	noError(t, fs.Remove(path))
	_, createErr := fs.Create(path)
	for _, err := range []error{createErr, fs.Rename(path+".new", path)} {
		if !errors.Is(err, simfs.ErrInUse) {
			t.Errorf("got %v, want %v", err, simfs.ErrInUse)
		}
	}
	noError(t, reader.Close())
	noError(t, fs.Rename(path+".new", path))
}

// newFiles returns the path of a closed file. A second one has the ending ".new".
func newFiles(t *testing.T, fs vfs.FS) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	noError(t, fs.MkdirAll(filepath.Dir(path)))
	for _, name := range []string{path, path + ".new"} {
		file, err := fs.Create(name)
		noError(t, err)
		noError(t, file.Close())
	}
	return path
}
