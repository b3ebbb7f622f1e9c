package groupfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"example.com/raftactor/internal/platform/descriptors"
	"example.com/raftactor/internal/platform/synced"
)

const idSuffix = ".member"

// ID returns the file in the directory of a store in which a member that has joined keeps its ID.
// The file need not exist yet.
func ID(dir, group string) string { return filepath.Join(dir, idName(os.DirFS(dir), group)) }

// ReadID returns the number in the file of [ID], or zero if it has none or cannot be read.
func ReadID(dir, group string) uint64 {
	text, _ := descriptors.ReadFile(ID(dir, group))
	id, _ := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
	return id
}

// RemoveID removes the file with the ID of a member. It keeps a file of that name that contains no
// ID, because that file belongs to the program.
func RemoveID(dir, group string) error {
	for _, name := range idNames(group) {
		if exists, _ := Has(os.DirFS(dir), name); !exists {
			continue
		}
		file := filepath.Join(dir, name)
		text, err := descriptors.ReadFile(file)
		if descriptors.AreLacking(err) { // with other errors, no member can read the ID either
			return err
		}
		if _, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err != nil {
			continue
		}
		if err := os.RemoveAll(file); err != nil {
			return err
		}
		synced.Dir(dir) // so that no later member reads the old ID after a crash
	}
	return nil
}

func idNames(group string) []string { return []string{group + idSuffix, Unique(group) + idSuffix} }

func idName(dir fs.FS, group string) string {
	names := idNames(group)
	for _, name := range names {
		if exists, _ := Has(dir, name); exists {
			return name
		}
	}
	plain, unique := names[0], names[1]
	// The file is written after the member has joined, and "ann" may join while "Ann" does. Both
	// would then choose the same file if the file system ignores case. The file LOCK, which every
	// store contains, shows whether it does.
	mayBeShared := group != strings.ToLower(group) && ignoresCase(dir, "LOCK")
	if mayBeShared || !IsFree(dir, plain) {
		return unique
	}
	return plain
}
