package simfs

import (
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// A dirEntry maps a full path to the id of a file.
type dirEntry struct {
	name string
	id   uint64
}

// A namespace lists all dirEntries, sorted by name. It is immutable, so images can share it.
type namespace []dirEntry

func (ns namespace) find(name string) (int, bool) {
	return slices.BinarySearchFunc(ns, name, func(e dirEntry, name string) int {
		return strings.Compare(e.name, name)
	})
}

// lookup returns the file with a name.
func (ns namespace) lookup(name string) (id uint64, ok bool) {
	if i, found := ns.find(name); found {
		return ns[i].id, true
	}
	return 0, false
}

// set returns a copy of the namespace in which name refers to the file id.
func (ns namespace) set(name string, id uint64) namespace {
	i, found := ns.find(name)
	if found {
		ns = slices.Clone(ns)
		ns[i].id = id
		return ns
	}
	changed := make(namespace, 0, len(ns)+1)
	changed = append(changed, ns[:i]...)
	changed = append(changed, dirEntry{name, id})
	return append(changed, ns[i:]...)
}

// delete returns the namespace without the name.
func (ns namespace) delete(name string) namespace {
	i, found := ns.find(name)
	if !found {
		return ns
	}
	return slices.Concat(ns[:i], ns[i+1:])
}

// A DirOp is an operation on a directory that is not durable yet.
type DirOp struct {
	// Kind is Create, Rename or Remove. A lock that makes its file is a Create.
	Kind Kind
	// Name is the created, removed or renamed file, and To the new name in a Rename.
	Name, To string

	id uint64
	// clean is true if a SyncDir has failed since the operation. Later calls of SyncDir then skip it.
	clean bool
}

func (op *DirOp) touches(name string) bool {
	return op.Name == name || op.Kind == Rename && op.To == name
}

func (op *DirOp) touchesDir(dir string) bool {
	return path.Dir(op.Name) == dir || op.Kind == Rename && path.Dir(op.To) == dir
}

// follows reports whether the operation depends on an earlier one: they share a name.
func (op *DirOp) follows(earlier *DirOp) bool {
	return op.touches(earlier.Name) || earlier.Kind == Rename && op.touches(earlier.To)
}

// apply returns the namespace after the operation.
func (op *DirOp) apply(ns namespace) namespace {
	switch op.Kind {
	case Create:
		return ns.set(op.Name, op.id)
	case Rename:
		return ns.delete(op.Name).set(op.To, op.id)
	default:
		return ns.delete(op.Name)
	}
}

// syncDir makes the operations in a directory durable, together with the earlier operations on
// which they depend.
func (f *FS) syncDir(dir string) {
	durable := make([]bool, len(f.dirOps))
	for i := len(f.dirOps) - 1; i >= 0; i-- {
		op := &f.dirOps[i]
		durable[i] = durable[i] || op.touchesDir(dir) && !op.clean
		for j := 0; durable[i] && j < i; j++ {
			durable[j] = durable[j] || op.follows(&f.dirOps[j])
		}
	}
	var left []DirOp
	for i := range f.dirOps {
		if durable[i] {
			f.durable = f.dirOps[i].apply(f.durable)
		} else {
			left = append(left, f.dirOps[i])
		}
	}
	f.dirOps = left
	f.removeUnlinked()
}

// failSyncDir marks the operations in a directory as clean, and makes nothing durable.
func (f *FS) failSyncDir(dir string) {
	f.dirOps = slices.Clone(f.dirOps) // images share the old slice
	for i := range f.dirOps {
		f.dirOps[i].clean = f.dirOps[i].clean || f.dirOps[i].touchesDir(dir)
	}
}

// perform applies an operation that is not durable yet.
func (f *FS) perform(op DirOp) {
	f.names = op.apply(f.names)
	f.dirOps = append(slices.Clip(f.dirOps), op) // images share the old slice
}

// removeUnlinked frees the files that are not open, have no name, and cannot get their name back in
// a crash.
func (f *FS) removeUnlinked() {
	used := make(map[uint64]bool, len(f.files))
	for _, e := range f.names {
		used[e.id] = true
	}
	for _, e := range f.durable {
		used[e.id] = true
	}
	for i := range f.dirOps {
		used[f.dirOps[i].id] = true
	}
	var left []*file
	for _, file := range f.files {
		if used[file.id] || f.isOpen(file.id) {
			left = append(left, file)
		}
	}
	f.files = left
}

// namespacesMax limits the number of possible namespaces that are considered for a power loss.
const namespacesMax = 1024

// namespaces returns the distinct namespaces after a power loss, the durable one first. complete is
// false if there are more than namespacesMax.
func (f *FS) namespaces() (all []namespace, complete bool) {
	if len(f.dirOps) == 0 {
		return []namespace{f.durable}, true
	}
	seen := map[string]bool{}
	add := func(done []bool) {
		ns := f.durable
		for i := range done {
			if done[i] {
				ns = f.dirOps[i].apply(ns)
			}
		}
		if key := ns.key(); !seen[key] {
			seen[key] = true
			all = append(all, ns)
		}
	}
	// First add the namespaces in which the first n operations survive, so that namespacesMax never
	// cuts them off.
	for n := 0; n <= len(f.dirOps); n++ {
		done := make([]bool, len(f.dirOps))
		for i := range n {
			done[i] = true
		}
		add(done)
	}
	complete = f.eachSubset(make([]bool, 0, len(f.dirOps)), func(done []bool) bool {
		add(done)
		return len(all) < namespacesMax
	})
	return all, complete
}

// eachSubset calls visit with every subset of the operations that can survive a crash, until visit
// returns false. A subset contains an operation only together with the earlier operations on which
// it depends.
func (f *FS) eachSubset(done []bool, visit func([]bool) bool) bool {
	n := len(done)
	if n == len(f.dirOps) {
		return visit(done)
	}
	if !f.eachSubset(append(done, false), visit) {
		return false
	}
	for i := range n {
		if !done[i] && f.dirOps[n].follows(&f.dirOps[i]) {
			return true
		}
	}
	return f.eachSubset(append(done, true), visit)
}

// key returns a string that is equal only for equal namespaces.
func (ns namespace) key() string {
	var key []byte
	for _, e := range ns {
		key = append(append(key, e.name...), 0)
		for id := e.id; id > 0; id >>= 7 {
			key = append(key, byte(id)|0x80)
		}
		key = append(key, 0)
	}
	return string(key)
}

// clean returns the shortest form of a path. On all systems, the result uses slashes, and has no
// drive letter.
func clean(name string) string {
	name = filepath.ToSlash(name[len(filepath.VolumeName(name)):])
	if strings.Contains(name, "//") || strings.Contains(name, "/.") ||
		strings.HasSuffix(name, "/") || strings.HasPrefix(name, ".") {
		return path.Clean(name)
	}
	return name
}
