package offline

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// inspect reads the store in a directory. If there is no store, the error contains a hint.
func inspect(
	dir string, read func(string) (*persist.Inspection, error),
) (*persist.Inspection, error) {
	info, err := os.Stat(dir)
	switch {
	case err != nil:
		return nil, err
	case !info.IsDir():
		return nil, fmt.Errorf("%s is no directory; for a backup, use raftctl verify", dir)
	}
	if err := rescue.CheckFinished(dir); err != nil {
		return nil, err
	}
	found, err := read(dir)
	if errors.Is(err, persist.ErrNoStore) {
		return nil, fmt.Errorf("%s has no store: it has no segments (*.wal)%s", dir,
			StoresBelow(dir))
	}
	return found, err
}

// CreateIn runs command, which creates groups in dir. If an earlier command was interrupted there
// and command has replaced its groups, CreateIn tells the operator where a copy of them is.
func CreateIn(out *print.Printer, dir string, command func() error) error {
	wasUnfinished, before := rescue.CheckFinished(dir) != nil, rescue.Copies(dir)
	err := command()
	for _, copied := range rescue.Copies(dir) {
		if wasUnfinished && rescue.CheckFinished(dir) == nil && !slices.Contains(before, copied) {
			out.Note("the groups of an interrupted command in %s are replaced; %s has a copy of "+
				"them, which you may delete", dir, copied)
		}
	}
	return err
}

// storesMax limits the number of directories that StoresBelow names.
const storesMax = 5

// StoresBelow returns a clause for an error that names some subdirectories of dir that contain
// stores, or "".
func StoresBelow(dir string) string {
	pattern := filepath.Join(rescue.Escape(dir), "*", "*.wal")
	segments, _ := filepath.Glob(pattern) // the pattern is valid
	var stores []string
	for _, segment := range segments {
		if store := filepath.Dir(segment); !slices.Contains(stores, store) {
			stores = append(stores, store)
		}
	}
	switch {
	case len(stores) == 0:
		return ""
	case len(stores) > storesMax:
		stores = append(stores[:storesMax], "others")
	}
	return ", but there are stores in " + strings.Join(stores, ", ")
}

// unknownGroup returns the error for a store without members of a group.
func unknownGroup(store *persist.Inspection, group string) error {
	var groups []string
	for _, m := range store.Members {
		groups = append(groups, m.Group)
	}
	return fmt.Errorf("%s has no data of the group %q; it has members of: %s", store.Dir, group,
		cmp.Or(strings.Join(slices.Compact(groups), ", "), "no group"))
}
