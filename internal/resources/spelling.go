package resources

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// checkSpelling returns an error if dir is empty, and a directory with data has the same path
// except for stray characters, such as spaces or quotes. The member would otherwise start without
// that data.
func checkSpelling(dir string) error {
	if HasFiles(dir) {
		return nil
	}
	twins := spellings(filepath.Clean(Trim(dir)))
	if k := slices.IndexFunc(twins, HasFiles); k >= 0 && twins[k] != filepath.Clean(dir) {
		return fmt.Errorf("the Dir %q is empty, and %q has data: correct the Dir, or rename the "+
			"directory", dir, twins[k])
	}
	return nil
}

// spellings returns path, which must be clean, and the existing paths that differ from it only in
// stray characters around their elements.
func spellings(path string) (paths []string) {
	if filepath.Dir(path) == path {
		return []string{path}
	}
	name := filepath.Base(path)
	for _, parent := range spellings(filepath.Dir(path)) {
		paths = append(paths, filepath.Join(parent, name))
		siblings, _ := os.ReadDir(parent) // after an error, there are no siblings
		for _, sibling := range siblings {
			if sibling.Name() != name && Trim(sibling.Name()) == Trim(name) {
				paths = append(paths, filepath.Join(parent, sibling.Name()))
			}
		}
	}
	return paths
}

// HasFiles reports whether a directory contains anything other than the lost+found of a new volume.
func HasFiles(dir string) bool {
	entries, _ := os.ReadDir(dir) // opening the store reports the error
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() != "lost+found" })
}
