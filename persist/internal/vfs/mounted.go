package vfs

import (
	"io"
	"io/fs"

	"example.com/raftactor/internal/platform/disk"
)

// Of returns the file system of a directory: [OS], unless a simulation has mounted a disk there.
func Of(dir string) FS {
	d := disk.Below(dir)
	if cache := disk.CacheOf(d); cache != nil {
		return cached{mounted{disk: d}, cache}
	}
	if d != nil {
		return mounted{disk: d}
	}
	return OS{}
}

// mounted is the host's file system on a simulated disk.
type mounted struct {
	OS
	disk disk.Disk
}

func (m mounted) Create(name string) (File, error) { return m.openWith(m.OS.Create, name) }

func (m mounted) OpenWritable(name string) (File, error) {
	return m.openWith(m.OS.OpenWritable, name)
}

func (m mounted) openWith(open func(string) (File, error), name string) (File, error) {
	if err := m.disk.Change(0); err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	f, err := open(name)
	if err != nil {
		return nil, err
	}
	return mountedFile{f, m.disk}, nil
}

func (m mounted) Rename(old, new string) error {
	if err := m.disk.Change(0); err != nil {
		return err
	}
	return m.disk.Rename(old, new)
}

func (m mounted) Remove(name string) error {
	if err := m.disk.Change(0); err != nil {
		return err
	}
	return m.OS.Remove(name)
}

func (m mounted) SyncDir(string) error { return m.disk.Sync() }

func (m mounted) Space(string) (s Space, _ error) {
	s.TotalBytes, s.FreeBytes = m.disk.Space()
	return s, nil
}

func (m mounted) HasLostName(file io.Closer, name string) bool {
	if f, ok := file.(mountedFile); ok {
		file = f.File
	}
	return m.OS.HasLostName(file, name)
}

type mountedFile struct {
	File
	disk disk.Disk
}

func (f mountedFile) WriteAt(b []byte, at int64) (int, error) {
	if err := f.growTo(at + int64(len(b))); err != nil {
		return 0, err
	}
	return f.File.WriteAt(b, at)
}

func (f mountedFile) Truncate(size int64) error {
	if err := f.growTo(size); err != nil {
		return err
	}
	return f.File.Truncate(size)
}

func (f mountedFile) growTo(size int64) error {
	now, err := f.Size()
	if err != nil {
		return err
	}
	return f.disk.Change(max(0, size-now))
}

func (f mountedFile) Sync() error { return f.disk.Sync() }
