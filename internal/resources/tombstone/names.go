package tombstone

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/raftactor/internal/platform/descriptors"
)

// Names returns the names that may have tombstones in the directory of a store, in order. Some may
// be files of the program, for which [Read] returns none.
func Names(dir string) (names []string) {
	for _, subdir := range []string{Subdir, FallbackSubdir} {
		// An error means that the directory is missing, or belongs to the program.
		entries, _ := descriptors.Open(os.ReadDir, filepath.Join(dir, subdir))
		for _, e := range entries {
			name, _, _ := strings.Cut(e.Name(), "+") // cut the hash that groupfile.Unique adds
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
