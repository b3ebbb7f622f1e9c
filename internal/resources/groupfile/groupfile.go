// Package groupfile names the files that belong to one group.
//
// The file is normally named after its group, as in existing directories. But that name may be
// taken: by a file of the program or, where the file system ignores case, by the file of another
// group, such as "Ann" for "ann". Windows also reserves some names, such as "con". The file then
// has a [Unique] name instead.
//
// The names of groups are ASCII, so no file system normalizes them. They have at most 128 bytes,
// which leaves room for every suffix.
//
// A unique name contains a hash, and only a file whose plain name is taken gets one.
package groupfile

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"example.com/raftactor/internal/platform/descriptors"
	"example.com/raftactor/internal/platform/osfile"
)

// Unique returns a file name for a group that differs from the names for all other groups even if
// case is ignored. It contains a "+", so it is never the name of a group.
func Unique(group string) string {
	return fmt.Sprintf("%s+%.8x", group, sha256.Sum256([]byte(group)))
}

// Has reports whether a directory has a regular file with this name, in the same case. The
// directory need not exist.
func Has(dir fs.FS, name string) (bool, error) {
	if osfile.IsReserved(name) {
		return false, nil
	}
	info, err := fs.Lstat(dir, name)
	switch {
	case isAbsent(err):
		return false, nil
	case err != nil || !info.Mode().IsRegular():
		return false, err
	case !ignoresCase(dir, name):
		return true, nil
	}
	entries, err := list(dir)
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name }), err
}

// IsFree reports whether a directory contains nothing with this name, ignoring case. It ignores
// case even on a case-sensitive file system, because the directory may be moved to a different one.
// A name that the operating system reserves is never free.
func IsFree(dir fs.FS, name string) bool {
	if osfile.IsReserved(name) {
		return false
	}
	entries, err := list(dir)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	return !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return strings.EqualFold(e.Name(), name)
	})
}

// isAbsent reports whether an error means that a path leads to no file.
func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) ||
		errors.Is(err, syscall.ELOOP)
}

// ignoresCase reports whether a file is found both in lower case and in upper case.
func ignoresCase(dir fs.FS, name string) bool {
	lower, upper := strings.ToLower(name), strings.ToUpper(name)
	_, lowerErr := fs.Lstat(dir, lower)
	_, upperErr := fs.Lstat(dir, upper)
	return lower != upper && lowerErr == nil && upperErr == nil
}

// list is [fs.ReadDir] without the sorting: there may be a file for each of thousands of groups.
func list(dir fs.FS) ([]fs.DirEntry, error) {
	file, err := descriptors.Open(dir.Open, ".")
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return file.(fs.ReadDirFile).ReadDir(-1)
}
