package vfs

import (
	"fmt"
	"io"
	"math"

	"example.com/raftactor/internal/platform/disk"
)

// cached is a simulated disk that can lose power. It passes all changes through a cache.
type cached struct {
	mounted
	cache disk.Cache
}

func (c cached) Create(name string) (File, error) {
	f, err := c.mounted.Create(name)
	if err != nil {
		return nil, err
	}
	c.cache.Created(name)
	return cachedFile{f, c.cache, c.cache.File(name)}, nil
}

func (c cached) OpenWritable(name string) (File, error) {
	f, err := c.mounted.OpenWritable(name)
	if err != nil {
		return nil, err
	}
	return cachedFile{f, c.cache, c.cache.File(name)}, nil
}

func (c cached) Rename(old, new string) error {
	return c.cache.Rename(old, new, func() error { return c.mounted.Rename(old, new) })
}

func (c cached) Remove(name string) error {
	return c.cache.Remove(name, func() error { return c.mounted.Remove(name) })
}

func (c cached) SyncDir(dir string) error { return c.cache.Sync(c.cache.File(dir), c.disk.Sync) }

func (c cached) BootID() string { return fmt.Sprint("boot-", c.cache.LossCount()) }

func (c cached) HasLostName(file io.Closer, name string) bool {
	if f, ok := file.(cachedFile); ok {
		file = f.File
	}
	return c.mounted.HasLostName(file, name)
}

type cachedFile struct {
	File
	cache disk.Cache
	id    *disk.CachedFile
}

func (f cachedFile) WriteAt(b []byte, at int64) (written int, err error) {
	err = f.cache.Overwrite(f.id, at, at+int64(len(b)), func() (err error) {
		written, err = f.File.WriteAt(b, at)
		return err
	})
	return written, err
}

func (f cachedFile) Truncate(size int64) error {
	truncate := func() error { return f.File.Truncate(size) }
	return f.cache.Overwrite(f.id, size, math.MaxInt64, truncate)
}

func (f cachedFile) Sync() error { return f.cache.Sync(f.id, f.File.Sync) }

// ForTools returns the file system with which an operator's tools see a directory. It is [OS], but
// has the boot ID of a simulated host, so that the tools classify the end of a log in the same way
// as its store.
func ForTools(dir string) FS {
	if c, isSimulated := Of(dir).(cached); isSimulated {
		return booted{id: c.BootID()}
	}
	return OS{}
}

type booted struct {
	OS
	id string
}

func (b booted) BootID() string { return b.id }
