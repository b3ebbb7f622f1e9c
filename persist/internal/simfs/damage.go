package simfs

import (
	"io/fs"
)

// Content returns the content of a file, or nil if it does not exist.
func (f *FS) Content(name string) []byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	id, ok := f.names.lookup(clean(name))
	if !ok {
		return nil
	}
	file := f.file(id)
	content := make([]byte, file.size)
	_, _ = file.readAt(content, 0) // cannot fail: the range is the whole file
	return content
}

// Handles returns the number of open files.
func (f *FS) Handles() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.handles)
}

// Flip inverts one bit of a file, in the page cache and on the disk.
func (f *FS) Flip(name string, offset int64, bit int) error {
	return f.damage(name, offset, 1, func(at int64, s *sector) { s[at] ^= 1 << bit })
}

// Zero overwrites a range of a file with zeros, in the page cache and on the disk.
func (f *FS) Zero(name string, offset, length int64) error {
	return f.damage(name, offset, length, func(at int64, s *sector) { s[at] = 0 })
}

// damage calls spoil for each byte in a range of a file. It changes every version of the sectors,
// so that the damage survives any crash.
func (f *FS) damage(name string, offset, length int64, spoil func(at int64, s *sector)) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	name = clean(name)
	id, ok := f.names.lookup(name)
	if !ok {
		return &fs.PathError{Op: "damage", Path: name, Err: fs.ErrNotExist}
	}
	file := f.writable(id)
	if offset < 0 || length < 0 || offset+length > file.size {
		return &fs.PathError{Op: "damage", Path: name, Err: fs.ErrInvalid}
	}
	for at := offset; at < offset+length; {
		i := at / SectorBytes
		from, to := at%SectorBytes, min(offset+length-i*SectorBytes, SectorBytes)
		file.replace(i, func(s *sector) *sector {
			spoiled := new(sector)
			copy(spoiled[:], s.bytes())
			for b := from; b < to; b++ {
				spoil(b, spoiled)
			}
			return spoiled.orNil()
		})
		at = i*SectorBytes + to
	}
	return nil
}

// replace applies the function by to every version of sector i: the cached one, the durable one,
// and those in between.
func (f *file) replace(i int64, by func(*sector) *sector) {
	f.setSector(i, by(f.sector(i)))
	at, unsynced := f.find(i)
	if !unsynced {
		return
	}
	u := &f.unsynced[at]
	u.old = by(u.old)
	changes := make([]change, len(u.changes))
	for j, c := range u.changes {
		c.data = by(c.data)
		changes[j] = c
	}
	u.changes = changes
}
