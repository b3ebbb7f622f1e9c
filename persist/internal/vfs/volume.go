package vfs

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"math/bits"
	"os"
	"syscall"
)

// A Volume is an [FS] that other programs use, too. They may fill it, or delete files.
type Volume interface {
	FS
	// Space returns the space of the file system that contains a directory.
	Space(dir string) (Space, error)
	// Stat describes a file or a directory.
	Stat(name string) (fs.FileInfo, error)
	// HasLostName reports whether name certainly no longer refers to the open file or lock, because
	// it was deleted, moved or replaced.
	HasLostName(file io.Closer, name string) bool
}

// Space is the size of a file system, and the part that this user can still fill.
type Space struct {
	TotalBytes, FreeBytes int64
	// LacksInodes reports that no file can be created despite free blocks. FreeBytes is then zero.
	LacksInodes bool
}

// spaceOf converts numbers of blocks to a Space. An elastic volume may report more bytes than fit
// into an int64, so the results are capped.
func spaceOf(total, free, blockBytes uint64) Space {
	if int64(free) < 0 && free > total { // BSD's number is negative when root uses its reserve
		free = 0
	}
	bytes := func(blocks uint64) int64 {
		high, low := bits.Mul64(blocks, blockBytes)
		if high != 0 {
			return math.MaxInt64
		}
		return int64(min(low, math.MaxInt64))
	}
	return Space{TotalBytes: bytes(total), FreeBytes: bytes(free)}
}

var _ Volume = OS{}

// Stat implements [Volume].
func (OS) Stat(name string) (fs.FileInfo, error) { return os.Stat(name) }

// HasLostName implements [Volume].
func (OS) HasLostName(file io.Closer, name string) bool {
	named, err := os.Stat(name)
	if err != nil {
		return IsGone(err)
	}
	f, ok := file.(fs.File)
	if !ok {
		return false
	}
	opened, err := f.Stat()
	if err != nil {
		return IsGone(err)
	}
	return !os.SameFile(named, opened)
}

// IsGone reports whether an operation failed because a file or its directory no longer exists.
func IsGone(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) ||
		errors.Is(err, syscall.ESTALE)
}
