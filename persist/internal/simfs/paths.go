package simfs

import (
	"cmp"
	"io"
	"io/fs"
	"path"
	"slices"
	"syscall"

	"example.com/raftactor/persist/internal/vfs"
)

// MkdirAll implements [vfs.FS].
func (f *FS) MkdirAll(dir string) error {
	dir = clean(dir)
	op := Op{Kind: MkdirAll, Name: dir}
	_, err := f.do(op, func(fault *Fault) (int, error) {
		if fault != nil {
			return 0, op.failed(fault)
		}
		var made []string
		for d := dir; !f.isDir(d); d = path.Dir(d) {
			if _, isFile := f.names.lookup(d); isFile && d == dir {
				return 0, op.err(fs.ErrExist)
			} else if isFile {
				return 0, op.err(syscall.ENOTDIR)
			}
			made = append(made, d)
		}
		if len(made) > 0 {
			f.dirs = slices.Concat(f.dirs, made)
			slices.Sort(f.dirs)
		}
		return 0, nil
	})
	return err
}

// Create implements [vfs.FS].
func (f *FS) Create(name string) (vfs.File, error) {
	op := Op{Kind: Create, Name: clean(name)}
	var h *handle
	_, err := f.do(op, func(fault *Fault) (int, error) {
		if fault != nil {
			return 0, op.failed(fault)
		}
		id, err := f.create(op)
		if err == nil {
			h = f.handle(id, op.Name, true)
		}
		return 0, err
	})
	if err != nil {
		return nil, err
	}
	return h, nil
}

// create makes an empty file.
func (f *FS) create(op Op) (id uint64, err error) {
	if _, exists := f.names.lookup(op.Name); exists || f.isDir(op.Name) {
		return 0, op.err(fs.ErrExist)
	}
	if err := cmp.Or(f.checkParent(op.Name), f.checkTarget(op.Name)); err != nil {
		return 0, op.err(err)
	}
	id = f.nextID
	f.nextID++
	f.files = append(f.files, &file{owner: f.owner, id: id})
	f.perform(DirOp{Kind: Create, Name: op.Name, id: id})
	return id, nil
}

// OpenWritable implements [vfs.FS].
func (f *FS) OpenWritable(name string) (vfs.File, error) { return f.openFile(name, true) }

// Open implements [vfs.FS].
func (f *FS) Open(name string) (vfs.File, error) { return f.openFile(name, false) }

func (f *FS) openFile(name string, writable bool) (vfs.File, error) {
	op := Op{Kind: Open, Name: clean(name)}
	var h *handle
	_, err := f.do(op, func(fault *Fault) (int, error) {
		if fault != nil {
			return 0, op.failed(fault)
		}
		id, err := f.lookup(op.Name)
		if err != nil {
			return 0, op.err(err)
		}
		h = f.handle(id, op.Name, writable)
		return 0, nil
	})
	if err != nil {
		return nil, err
	}
	return h, nil
}

// Rename implements [vfs.FS]. It renames files only.
func (f *FS) Rename(old, new string) error {
	op := Op{Kind: Rename, Name: clean(old), To: clean(new)}
	_, err := f.do(op, func(fault *Fault) (int, error) {
		if fault != nil {
			return 0, op.failed(fault)
		}
		// Check the paths in the same order as real systems do, so that the error is the same.
		for _, name := range []string{op.Name, op.To} {
			if err := f.checkParent(name); err != nil {
				return 0, op.err(err)
			}
		}
		id, err := f.lookup(op.Name)
		switch {
		case err != nil:
			return 0, op.err(err)
		case f.isDir(op.To):
			return 0, op.err(fs.ErrExist)
		case op.Name == op.To:
			return 0, nil
		}
		if err := cmp.Or(f.checkMove(id), f.checkTarget(op.To)); err != nil {
			return 0, op.err(err)
		}
		f.perform(DirOp{Kind: Rename, Name: op.Name, To: op.To, id: id})
		return 0, nil
	})
	return err
}

// Remove implements [vfs.FS]. It removes files only.
func (f *FS) Remove(name string) error {
	op := Op{Kind: Remove, Name: clean(name)}
	_, err := f.do(op, func(fault *Fault) (int, error) {
		if fault != nil {
			return 0, op.failed(fault)
		}
		id, err := f.lookup(op.Name)
		if err == nil {
			err = f.checkMove(id)
		}
		if err != nil {
			return 0, op.err(err)
		}
		f.keepName(id, op.Name)
		f.perform(DirOp{Kind: Remove, Name: op.Name, id: id})
		return 0, nil
	})
	return err
}

// ReadDir implements [vfs.FS].
func (f *FS) ReadDir(dir string) (names []string, err error) {
	op := Op{Kind: ReadDir, Name: clean(dir)}
	_, err = f.do(op, func(fault *Fault) (int, error) {
		if fault != nil {
			return 0, op.failed(fault)
		}
		if err := f.checkDir(op.Name); err != nil {
			return 0, op.err(err)
		}
		for _, e := range f.names {
			if path.Dir(e.name) == op.Name {
				names = append(names, path.Base(e.name))
			}
		}
		for _, d := range f.dirs {
			if d != op.Name && path.Dir(d) == op.Name {
				names = append(names, path.Base(d))
			}
		}
		slices.Sort(names)
		return 0, nil
	})
	return names, err
}

// SyncDir implements [vfs.FS].
func (f *FS) SyncDir(dir string) error {
	op := Op{Kind: SyncDir, Name: clean(dir)}
	_, err := f.do(op, func(fault *Fault) (int, error) {
		if err := f.checkDir(op.Name); err != nil {
			return 0, op.err(err)
		}
		switch {
		case fault == nil:
			f.syncDir(op.Name)
		case !fault.FalseSuccess:
			f.failSyncDir(op.Name)
			return 0, op.failed(fault)
		}
		return 0, nil
	})
	return err
}

// Lock implements [vfs.FS]. An image has no locks.
func (f *FS) Lock(name string) (io.Closer, error) {
	op := Op{Kind: Lock, Name: clean(name)}
	var h *handle
	_, err := f.do(op, func(fault *Fault) (int, error) {
		if fault != nil {
			return 0, op.failed(fault)
		}
		id, exists := f.names.lookup(op.Name)
		if !exists {
			var err error
			if id, err = f.create(op); err != nil {
				return 0, err
			}
		}
		if f.locked[id] {
			return 0, vfs.ErrLocked
		}
		if f.locked == nil {
			f.locked = map[uint64]bool{}
		}
		f.locked[id] = true
		h = f.handle(id, op.Name, true)
		h.lock = true
		return 0, nil
	})
	if err != nil {
		return nil, err
	}
	return h, nil
}

func (f *FS) isDir(name string) bool {
	_, found := slices.BinarySearch(f.dirs, name)
	return found
}

// checkDir returns an error unless a directory exists.
func (f *FS) checkDir(dir string) error {
	if f.isDir(dir) {
		return nil
	}
	for d := dir; !f.isDir(d); d = path.Dir(d) {
		if _, isFile := f.names.lookup(d); isFile {
			return syscall.ENOTDIR
		}
	}
	return fs.ErrNotExist
}

func (f *FS) checkParent(name string) error { return f.checkDir(path.Dir(name)) }

// lookup returns the file with a name.
func (f *FS) lookup(name string) (uint64, error) {
	if id, ok := f.names.lookup(name); ok {
		return id, nil
	}
	if f.isDir(name) {
		return 0, syscall.EISDIR
	}
	if err := f.checkParent(name); err != nil {
		return 0, err
	}
	return 0, fs.ErrNotExist
}
