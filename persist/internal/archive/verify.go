package archive

import (
	"path/filepath"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/vfs"
)

// A Report describes the files of a member.
type Report struct {
	Files int
	Bytes int64
	// First and Last are the indices of the oldest and the newest undamaged command.
	First, Last node.Index
	// Holes counts the places between them at which commands may be missing.
	Holes int
	// Damaged lists the damaged and the unreadable files, relative to the store.
	Damaged []string
}

// Verify reads all files of the store in a directory, and returns a report for each member's key.
// The store may be in use.
func Verify(fs vfs.FS, store string) map[node.Incarnation]*Report {
	reports := map[node.Incarnation]*Report{}
	for _, f := range list(fs, store) {
		if reports[f.key] == nil {
			reports[f.key] = &Report{}
		}
		reports[f.key].add(fs, f)
	}
	return reports
}

func (r *Report) add(fs vfs.FS, f *file) {
	opened, err := fs.Open(f.path)
	if vfs.IsGone(err) {
		return
	}
	s := scanner{key: f.key, size: f.size, isDamaged: err != nil}
	if err == nil {
		defer opened.Close()
		for b := s.next(opened, r.Last); b != nil; b = s.next(opened, r.Last) {
			if r.First == 0 {
				r.First = b.First
			} else if b.After > r.Last {
				r.Holes++
			}
			r.Last = b.Last
		}
		if size, _ := opened.Size(); size != f.size { // a write was running when it was listed
			s.isDamaged = false
		}
	}
	if r.Files, r.Bytes = r.Files+1, r.Bytes+f.size; s.isDamaged {
		r.Damaged = append(r.Damaged, filepath.Join(Subdir, filepath.Base(f.path)))
	}
}
