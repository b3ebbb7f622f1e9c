package host

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/raftactor/persist"
)

// IsRepaired reports whether a store has the mark of a repair. dir may be empty.
func IsRepaired(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, persist.RepairedFile))
	return err == nil && dir != ""
}

// FormerFilesOf returns a directory in which a repair has left files that may have data of a group,
// or "". The first call for a repaired store reads all of them.
func (h *Host) FormerFilesOf(group string) string {
	if h.own == nil || !IsRepaired(h.own.Dir()) {
		return ""
	}
	for _, former := range h.formerStores() {
		if former.mayHave(group) {
			return former.dir
		}
	}
	return ""
}

// A formerStore is what a store was before a repair.
type formerStore struct {
	dir    string
	groups []string
	// isComplete: the newest segment, which names all members, is intact.
	isComplete bool
}

func (f formerStore) mayHave(group string) bool {
	return !f.isComplete || slices.Contains(f.groups, group)
}

func readFormerStores(dir string) (all []formerStore) {
	entries, _ := os.ReadDir(dir) // the store reports a directory that it cannot read
	for _, e := range entries {
		if e.IsDir() && strings.HasPrefix(e.Name(), "old-") {
			all = append(all, readFormerStore(filepath.Join(dir, e.Name())))
		}
	}
	return all
}

func readFormerStore(dir string) formerStore {
	f := formerStore{dir: dir}
	found, err := persist.Inspect(dir)
	if err != nil || len(found.Segments) == 0 || len(found.Unreadable) > 0 {
		f.isComplete = errors.Is(err, persist.ErrNoStore)
		return f
	}
	for _, m := range found.Members {
		f.groups = append(f.groups, m.Group)
	}
	newest := found.Segments[len(found.Segments)-1].File
	f.isComplete = !slices.ContainsFunc(found.Damage, func(d *persist.DamageError) bool {
		isOlder := filepath.Ext(d.File) == filepath.Ext(newest) && d.File < newest
		return !isOlder && filepath.Ext(d.File) != ".snap"
	})
	return f
}
