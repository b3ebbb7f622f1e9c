// Package cachetest lets a simulated disk lose its power.
package cachetest

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"example.com/raftactor/internal/platform/disk"
)

// A Cache implements [disk.Cache]. The files are real, so it makes each change at once, and keeps
// the way to undo it until a sync has covered it: that of the file for its content, and that of
// the directory for its name.
//
// The zero value is ready to use, and safe for concurrent use.
type Cache struct {
	mu sync.Mutex
	// Guarded by mu.

	files       map[string]*disk.CachedFile // by their present paths
	unsynced    []change                    // the oldest first
	changeCount int
	lossCount   int
}

type change struct {
	number int
	// of is the file or the directory whose sync makes the change durable.
	of   *disk.CachedFile
	undo func() error
}

// File returns the file or the directory at a path.
func (c *Cache) File(path string) *disk.CachedFile {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.file(path)
}

// Created records that a file is new.
func (c *Cache) Created(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.add(c.file(filepath.Dir(path)), func() error { return os.Remove(path) })
}

// Overwrite calls write, which may change a range of a file, and its size.
func (c *Cache) Overwrite(f *disk.CachedFile, from, to int64, write func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	former, size, err := readRange(f.Path, from, to)
	if err == nil {
		c.add(f, func() error { return restoreRange(f.Path, former, from, size) })
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return write()
}

// Remove calls remove, which removes the file at a path.
func (c *Cache) Remove(path string, remove func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.unlink(path, remove)
}

// Rename calls rename, which renames a file within its directory.
func (c *Cache) Rename(oldPath, newPath string, rename func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.unlink(newPath, rename); err != nil {
		return err
	}
	f := c.file(oldPath)
	c.move(f, newPath)
	c.add(c.file(filepath.Dir(newPath)), func() error {
		c.move(f, oldPath)
		return os.Rename(newPath, oldPath)
	})
	return nil
}

// Sync calls sync. If that succeeds, the changes of f before the call are durable.
func (c *Cache) Sync(f *disk.CachedFile, sync func() error) error {
	c.mu.Lock()
	covered := c.changeCount
	c.mu.Unlock()
	if err := sync(); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unsynced = slices.DeleteFunc(c.unsynced, func(one change) bool {
		return one.of == f && one.number <= covered
	})
	return nil
}

// Discard undoes all changes that are not durable. No file may be open.
func (c *Cache) Discard() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, one := range slices.Backward(c.unsynced) {
		// The file may have been removed for good.
		if err := one.undo(); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	c.unsynced, c.files = nil, nil
	c.lossCount++
	return nil
}

// LossCount returns the number of calls of Discard.
func (c *Cache) LossCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lossCount
}

// The remaining methods are called with mu held.

func (c *Cache) file(path string) *disk.CachedFile {
	if c.files == nil {
		c.files = map[string]*disk.CachedFile{}
	}
	if c.files[path] == nil {
		c.files[path] = &disk.CachedFile{Path: path}
	}
	return c.files[path]
}

func (c *Cache) move(f *disk.CachedFile, path string) {
	delete(c.files, f.Path)
	f.Path, c.files[path] = path, f
}

func (c *Cache) add(of *disk.CachedFile, undo func() error) {
	c.changeCount++
	c.unsynced = append(c.unsynced, change{c.changeCount, of, undo})
}

// unlink calls a function that removes or replaces the file at a path, if there is one.
func (c *Cache) unlink(path string, call func() error) error {
	content, readErr := os.ReadFile(path)
	if err := call(); err != nil || readErr != nil {
		return err
	}
	f := c.file(path)
	c.move(f, "")
	c.add(c.file(filepath.Dir(path)), func() error {
		c.move(f, path)
		return os.WriteFile(path, content, 0o600)
	})
	return nil
}

// readRange returns the part of a range that a file has, and the file's size.
func readRange(path string, from, to int64) (data []byte, size int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	if size, err = f.Seek(0, io.SeekEnd); err != nil {
		return nil, 0, err
	}
	data = make([]byte, max(0, min(to, size)-from))
	_, err = f.ReadAt(data, from)
	return data, size, err
}

func restoreRange(path string, data []byte, from, size int64) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(data, from)
	return errors.Join(err, f.Truncate(size), f.Close())
}
