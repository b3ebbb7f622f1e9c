package vfs_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"example.com/raftactor/persist/internal/vfs"
)

func TestMkdirAllEndsAtAMissingDrive(t *testing.T) {
	const drive = `B:\` // of a second floppy disk
	if _, err := os.Stat(drive); err == nil {
		t.Skip("the drive exists")
	}
	if err := (vfs.OS{}).MkdirAll(drive + `a\b`); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want %v", err, fs.ErrNotExist)
	}
}

func TestADirectoryHasTheSpaceOfItsVolume(t *testing.T) {
	dir := t.TempDir()
	if s, err := (vfs.OS{}).Space(dir); s.FreeBytes <= 0 || s.FreeBytes > s.TotalBytes || err != nil {
		t.Errorf("got %+v and %v, want some free space", s, err)
	}
	if _, err := (vfs.OS{}).Space(filepath.Join(dir, "none")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want %v", err, fs.ErrNotExist)
	}
}
