package host

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// checkSpelling returns an error if a directory is empty, and one with data differs from it only in
// stray characters. A member would start without that data.
func checkSpelling(dir string) error {
	if hasFiles(dir) {
		return nil
	}
	clean := filepath.Clean(Trim(dir))
	twins := []string{clean}
	siblings, _ := os.ReadDir(filepath.Dir(clean)) // there may be none
	for _, sibling := range siblings {
		if Trim(sibling.Name()) == Trim(filepath.Base(clean)) {
			twins = append(twins, filepath.Join(filepath.Dir(clean), sibling.Name()))
		}
	}
	if k := slices.IndexFunc(twins, hasFiles); k >= 0 && twins[k] != filepath.Clean(dir) {
		return fmt.Errorf("the Dir %q is empty, and %q has data: correct the Dir, or rename the "+
			"directory", dir, twins[k])
	}
	return nil
}

func hasFiles(dir string) bool {
	entries, _ := os.ReadDir(dir) // the store reports an error
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() != "lost+found" })
}
