package persist

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay"
	"example.com/raftactor/persist/internal/vfs"
)

// A RepairPlan describes the repair of a damaged store.
type RepairPlan struct {
	// Found is the damaged store.
	Found *Inspection
	// Moved are the files that the repair moves out of the store: the damaged files, and the older
	// part of the log.
	Moved []string
	// Kept are the members whose data is complete. All other members lose their data. Lost lists
	// those of them that the log mentions before the first damage.
	Kept, Lost []MemberName
	// Space is the space needed to copy the other files. If the volume lacks it, the repair fails
	// before it changes anything.
	Space CopySpace
}

// IsNeeded reports whether the store is damaged.
func (p *RepairPlan) IsNeeded() bool { return !p.Found.OK() }

// Repair makes a damaged store usable again, if confirm agrees to the plan. It keeps the store's
// previous files in a new subdirectory, and returns the subdirectory's path.
//
// Each segment of the log begins with the state of all members. If a segment is damaged, the store
// can therefore continue without that segment and all older ones. Members that need entries in
// those segments are deleted, and so are members with a damaged snapshot. They start again empty,
// as new incarnations. If the newest segment or the record of the log's end is damaged, all members
// are deleted, because any of them may have lost a vote or an acknowledged entry.
func Repair(dir string, confirm func(*RepairPlan) bool) (aside string, err error) {
	// The segment is small, because the disk may be almost full.
	opts := Options{Logger: hclog.NewNullLogger(), SegmentBytes: 1 << 20, fs: vfs.Of(dir)}
	return repair(dir, opts.withDefaults(), confirm)
}

func repair(dir string, opts Options, confirm func(*RepairPlan) bool) (aside string, err error) {
	dir = filepath.Clean(dir)
	plan, err := planRepair(opts.fs, dir) // before locking, which creates a file
	if err != nil {
		return "", err
	}
	locked, err := lock(opts.fs, dir)
	if err != nil {
		return "", err
	}
	if plan.IsNeeded() && confirm(plan) {
		aside, err = setAside(opts.fs, dir, plan.Moved, true)
	}
	if err := errors.Join(err, locked.Close()); err != nil || aside == "" {
		return "", err
	}
	opts.repair = true
	s, err := Open(dir, opts)
	if err == nil {
		err = s.Close()
	}
	if err != nil {
		return aside, fmt.Errorf("%w; the former files are in %s: repeat the repair", err, aside)
	}
	return aside, nil
}

// planRepair inspects the store without the damaged files, until the rest is undamaged.
func planRepair(fs vfs.FS, dir string) (*RepairPlan, error) {
	found, err := inspect(fs, dir)
	if err != nil {
		return nil, err
	}
	p, rest := &RepairPlan{Found: found}, found
	for {
		files, err := storeFiles(fs, dir)
		if err != nil {
			return nil, err
		}
		files = slices.DeleteFunc(files, p.isMoved)
		damaged, err := damagedFiles(rest, files)
		if err != nil {
			return nil, err
		}
		if len(damaged) == 0 {
			break
		}
		p.Moved = append(p.Moved, damaged...)
		rest, err = inspectOnce(withoutFiles{fs, dir, p}, dir, nil)
		if errors.Is(err, ErrNoStore) {
			rest = &Inspection{}
		} else if err != nil {
			return nil, err
		}
	}
	slices.Sort(p.Moved) // oldest segments first: a store ignores segments before a gap
	affected := map[MemberName]bool{}
	for _, d := range rest.Damage {
		for _, name := range d.Members {
			affected[name] = true
		}
	}
	for _, m := range rest.Members {
		if !affected[m.MemberName] {
			p.Kept = append(p.Kept, m.MemberName)
		}
	}
	for _, m := range found.Members {
		if !slices.Contains(p.Kept, m.MemberName) {
			p.Lost = append(p.Lost, m.MemberName)
		}
	}
	p.Space, err = spaceForCopy(fs, dir, p.Moved)
	return p, err
}

// damagedFiles returns the files that a repair must remove from a store. It returns none if the
// only damage is that some members' data is missing.
func damagedFiles(found *Inspection, files []string) (damaged []string, err error) {
	names := make([]string, 0, len(found.Damage)+len(found.Unreadable))
	for _, d := range found.Damage {
		names = append(names, d.File)
	}
	for _, err := range found.Unreadable {
		path := (*fs.PathError)(nil)
		if !oserror.Is(err, syscall.EIO) || !errors.As(err, &path) {
			return nil, err // no permission, for example
		}
		name, err := filepath.Rel(found.Dir, path.Path)
		if err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	for _, name := range names {
		number, isSegment := format.ParseSegmentName(name)
		isWholeLog := name == replay.LostLog || name == format.EndName
		for _, file := range files {
			other, isOther := format.ParseSegmentName(file)
			if name == file || isWholeLog || isSegment && isOther && other <= number {
				damaged = append(damaged, file)
			}
		}
	}
	slices.Sort(damaged)
	return slices.Compact(damaged), nil
}

// withoutFiles shows the file system as it would be after the files in a plan were moved.
type withoutFiles struct {
	vfs.FS
	dir  string
	plan *RepairPlan
}

func (p *RepairPlan) isMoved(file string) bool { return slices.Contains(p.Moved, file) }

func (w withoutFiles) isMoved(path string) bool {
	name, err := filepath.Rel(w.dir, path)
	return err == nil && w.plan.isMoved(name)
}

// ReadDir implements [vfs.FS].
func (w withoutFiles) ReadDir(dir string) ([]string, error) {
	names, err := w.FS.ReadDir(dir)
	return slices.DeleteFunc(names, func(name string) bool {
		return w.isMoved(filepath.Join(dir, name))
	}), err
}

// Open implements [vfs.FS].
func (w withoutFiles) Open(name string) (vfs.File, error) {
	if w.isMoved(name) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return w.FS.Open(name)
}
