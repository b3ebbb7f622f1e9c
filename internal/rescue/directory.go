package rescue

import (
	"os"
	"path/filepath"
	"strings"

	"example.com/raftactor/persist"
)

// HasStore reports whether a directory has segments or snapshots.
func HasStore(dir string) bool {
	segments, _ := filepath.Glob(filepath.Join(Escape(dir), "*.wal")) // the patterns are valid
	snapshots, _ := filepath.Glob(filepath.Join(Escape(dir), "snapshots", "*.snap"))
	return len(segments)+len(snapshots) > 0
}

// WithFormerFiles adds the former files of repaired directories, which may have the only copy of
// the newest entries.
func WithFormerFiles(dirs []string) (all []string) {
	for _, dir := range dirs {
		all = append(all, dir)
		if _, err := os.Stat(filepath.Join(dir, persist.RepairedFile)); err == nil {
			former, _ := filepath.Glob(filepath.Join(Escape(dir), "old-*")) // the pattern is valid
			all = append(all, former...)
		}
	}
	return all
}

// Escape returns a pattern that matches only the path.
func Escape(path string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(path)
}
