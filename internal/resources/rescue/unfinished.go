package rescue

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/raftactor/internal/platform/osfile"
	"example.com/raftactor/internal/platform/synced"
	"example.com/raftactor/persist"
)

// unfinishedFile marks a directory while members are created in it, and lists their groups. If
// raftctl is killed, only some of the groups exist, and without the marker a program would
// bootstrap the others without their data.
const unfinishedFile = "raftctl-unfinished"

// CheckFinished returns an error if a directory may lack groups that a command was to create.
func CheckFinished(dir string) error {
	marker := filepath.Join(dir, unfinishedFile)
	if _, err := os.Stat(marker); err != nil {
		return nil // opening the store reports an unreadable directory
	}
	return fmt.Errorf("raftctl restore or recover --into has not finished in %s, so the groups in "+
		"%s may be missing or incomplete: repeat that command with the same groups, or use "+
		"another directory", dir, marker)
}

// unfinishedGroups returns the groups that an interrupted raftctl command was to create in a
// directory.
func unfinishedGroups(dir string) []string {
	text, _ := os.ReadFile(filepath.Join(dir, unfinishedFile)) // there is usually none
	return strings.Fields(string(text))
}

// prepareRepetition prepares dir for repeating an interrupted raftctl command, and does nothing if
// there was none. It returns an error unless groups includes all groups of that command. It then
// keeps a copy of the store, because the unfinished members will be replaced: an older program
// ignores the marker, and may have added data to them.
func prepareRepetition(dir string, groups []string) error {
	unfinished := CheckFinished(dir)
	if unfinished == nil {
		return nil
	}
	earlier := unfinishedGroups(dir)
	isLeftOut := func(group string) bool { return !slices.Contains(groups, group) }
	if len(earlier) == 0 || slices.ContainsFunc(earlier, isLeftOut) {
		return unfinished
	}
	lock, err := persist.Lock(dir)
	if err != nil {
		return err
	}
	_, err = persist.KeepCopy(dir)
	return errors.Join(err, lock.Close())
}

// markUnfinished writes the marker, durably and atomically.
func markUnfinished(dir string, groups []string) error {
	marker := filepath.Join(dir, unfinishedFile)
	return synced.Replace(marker, synced.Options{RequireDirSync: true}, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, strings.Join(groups, "\n"))
		return err
	})
}

// markFinished removes the marker durably.
func markFinished(dir string) error {
	if err := osfile.Remove(filepath.Join(dir, unfinishedFile)); err != nil {
		return err
	}
	return osfile.SyncDir(dir)
}
