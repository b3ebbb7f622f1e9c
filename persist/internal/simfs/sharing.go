package simfs

import (
	"errors"
	"slices"
)

// ErrInUse is the error of an operation that Windows rejects because a file is open.
var ErrInUse = errors.New("the file is open, so Windows rejects this")

// UseUnixRules lets open files be renamed, replaced and removed without limits. Images do not
// inherit it.
func (f *FS) UseUnixRules() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hasUnixRules = true
}

// checkMove returns an error if a file cannot be renamed or removed now.
func (f *FS) checkMove(id uint64) error {
	return f.rejectIfAny(func(h *handle) bool { return h.id == id && h.writable })
}

// checkTarget returns an error if a file cannot get a name now, because an open file has that name,
// or had it when it was removed.
func (f *FS) checkTarget(name string) error {
	id, exists := f.names.lookup(name)
	return f.rejectIfAny(func(h *handle) bool { return exists && h.id == id || h.removedAs == name })
}

// keepName records the name of a file that is being removed in its open handles. No other file can
// get that name until they are closed.
func (f *FS) keepName(id uint64, name string) {
	for _, h := range f.handles {
		if h.id == id {
			h.removedAs = name
		}
	}
}

func (f *FS) rejectIfAny(isInTheWay func(*handle) bool) error {
	if !f.hasUnixRules && slices.ContainsFunc(f.handles, isInTheWay) {
		return ErrInUse
	}
	return nil
}

func (f *FS) isOpen(id uint64) bool {
	return slices.ContainsFunc(f.handles, func(h *handle) bool { return h.id == id })
}
