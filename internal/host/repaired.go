package host

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/raftactor/internal/descriptors"
	"example.com/raftactor/internal/tombstone"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// IsRepaired reports whether a store has the mark of a repair. dir may be empty.
func IsRepaired(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, persist.RepairedFile))
	return err == nil && dir != ""
}

// FormerFilesOf returns a directory in which a repair has left files that may have data of a group,
// or "". The data of a deleted group does not count. The first call for a store reads all of them.
func (h *Host) FormerFilesOf(group string, deleted tombstone.List) string {
	if h.own == nil || !IsRepaired(h.own.Dir()) {
		return ""
	}
	for _, former := range h.formerStores() {
		id, isNamed := former.groups[group]
		mayHave := former.lacksNames || isNamed && !deleted.IsDeleted(id, 0)
		if _, err := os.Stat(former.dir); err == nil && mayHave {
			return former.dir
		}
	}
	return ""
}

// A formerStore is what a store was before a repair.
type formerStore struct {
	dir string
	// groups has the ids by name. An id is zero if it is damaged, or if the name has had several.
	groups map[string]node.GroupID
	// lacksNames: the damage may hide further groups.
	lacksNames bool
}

func readFormerStores(dir string) (all []formerStore) {
	entries, err := descriptors.Open(os.ReadDir, dir) // the store reports other errors
	if descriptors.AreLacking(err) {
		return []formerStore{{dir: dir, lacksNames: true}}
	}
	for _, e := range entries {
		if e.IsDir() && strings.HasPrefix(e.Name(), "old-") {
			all = append(all, readFormerStore(filepath.Join(dir, e.Name())))
		}
	}
	return all
}

func readFormerStore(dir string) formerStore {
	f := formerStore{dir: dir, groups: map[string]node.GroupID{}}
	found, err := persist.Inspect(dir)
	if err != nil {
		f.lacksNames = !errors.Is(err, persist.ErrNoStore)
		return f
	}
	// The inspection ends at the damage, and the salvage also reads what follows it.
	names := map[node.Incarnation]string{}
	err = persist.Salvage(dir, func() {}, func(r *persist.RecordInfo) error {
		if r.Member.Group != "" || r.Kind == "entry" {
			names[r.Incarnation] = cmp.Or(r.Member.Group, names[r.Incarnation])
		}
		return nil
	})
	isHeader := func(d *persist.DamageError) bool {
		return d.Offset == 0 && filepath.Ext(d.File) != ".snap"
	}
	f.lacksNames = err != nil || len(names) == 0 || len(found.Unreadable) > 0 ||
		slices.ContainsFunc(found.Damage, isHeader)
	for _, s := range found.Snapshots { // the log may not name the group of one
		file := filepath.Join(dir, "snapshots", filepath.Base(s.File))
		if b, err := persist.OpenBackup(file); err == nil {
			f.groups[b.Group] = 0
			b.Close()
		}
	}
	members := map[string]int{}
	for _, name := range names {
		members[name]++
		f.groups[name], f.lacksNames = 0, f.lacksNames || name == ""
	}
	for _, m := range found.Members {
		if f.groups[m.Group] = 0; members[m.Group] == 1 {
			f.groups[m.Group] = m.Configuration.Group
		}
	}
	return f
}
