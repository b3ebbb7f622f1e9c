package rescue

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"example.com/raftactor/persist"
)

// HasStore reports whether a directory contains log segments or snapshots, or evidence that it has
// lost its log.
func HasStore(dir string) bool {
	snapshots, _ := filepath.Glob(filepath.Join(Escape(dir), "snapshots", "*.snap")) // always valid
	if hasLog(dir) || len(snapshots) > 0 {
		return true
	}
	found, err := persist.Inspect(dir)
	return err == nil && len(found.Damage) > 0
}

// WithFormerFiles returns dirs, each followed by its [FormerFiles], which may contain the only copy
// of the newest entries.
func WithFormerFiles(dirs []string) (all []string) {
	for _, dir := range dirs {
		all = append(append(all, dir), FormerFiles(dir)...)
	}
	return all
}

// FormerFiles returns the directories in which repairs have kept the earlier files of a store.
// While the marker of a repair exists, these are all [Copies]. Otherwise they are the copies whose
// repair has ended.
func FormerFiles(dir string) []string {
	if _, err := os.Stat(filepath.Join(dir, persist.RepairedFile)); err != nil {
		return slices.DeleteFunc(Copies(dir), func(path string) bool { return !hasRejoined(path) })
	}
	return Copies(dir)
}

// Copies returns the directories in which recoveries and repairs have kept the files of a store.
// The latest comes first, unless the operator has renamed some.
func Copies(dir string) []string {
	former, _ := filepath.Glob(filepath.Join(Escape(dir), "old-*")) // the pattern is valid
	former = slices.DeleteFunc(former, func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && !info.IsDir()
	})
	slices.SortFunc(former, func(a, b string) int {
		return cmp.Or(len(b)-len(a), strings.Compare(b, a))
	})
	return former
}

// Escape returns a glob pattern that matches only path.
func Escape(path string) string {
	if runtime.GOOS == "windows" { // no backslash escapes, and names cannot contain * or ?
		return strings.ReplaceAll(path, "[", "[[]")
	}
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(path)
}

// CheckRoomFor returns an error unless the groups can be created in a directory. The directory must
// be as empty as a new volume, or be an intact store without entries of these groups. Entries that
// an interrupted command has left do not count.
func CheckRoomFor(dir string, groups ...string) error {
	if found, err := persist.Inspect(dir); err == nil && (found.OK() || len(found.Members) > 0) {
		unfinished := unfinishedGroups(dir)
		isOfGroup := func(m persist.MemberInfo) bool {
			return slices.Contains(groups, m.Group) && HasEntries(m) &&
				!slices.Contains(unfinished, m.Group)
		}
		if !slices.ContainsFunc(found.Members, isOfGroup) {
			return nil
		}
	}
	names, _ := Contents(dir) // opening the store reports an error
	names = slices.DeleteFunc(names, func(name string) bool {
		return isOfUnfinishedStore(dir, name)
	})
	if len(names) > 0 {
		return fmt.Errorf("%s is not empty: it has %s; choose a new directory, or use raftctl wal "+
			"set-aside", dir, names[0])
	}
	return nil
}

// spareName matches the file that a new store prepares for its first segment.
var spareName = regexp.MustCompile(`^new-\d+\.(tmp|spare)$`)

// isOfUnfinishedStore reports whether name is a file or directory that a new store creates before
// its first segment. An interrupted command leaves these behind. They contain no data, and the next
// store reuses them.
func isOfUnfinishedStore(dir, name string) bool {
	switch name {
	case "snapshots":
		snapshots, err := os.ReadDir(filepath.Join(dir, name))
		return err == nil && len(snapshots) == 0
	case "0000000000000000.end":
		return !HasStore(dir) // with a store, this file shows that its log was lost
	}
	return spareName.MatchString(name)
}

// nearestExisting returns a path if it exists, and otherwise its nearest parent that does.
func nearestExisting(path string) string {
	for path = filepath.Clean(path); ; path = filepath.Dir(path) {
		if _, err := os.Stat(path); err == nil || path == filepath.Dir(path) {
			return path
		}
	}
}
