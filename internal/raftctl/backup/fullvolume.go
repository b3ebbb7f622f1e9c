package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// isVolumeFull reports whether err means that this process had no space to write a file. It is
// false for a full disk at a member, whose error is not a file error.
func isVolumeFull(err error) bool {
	_, isOfFile := errors.AsType[*fs.PathError](err)
	_, isOfRename := errors.AsType[*os.LinkError](err)
	return (isOfFile || isOfRename) && oserror.IsFull(err)
}

// withFullVolume appends to summary the first of the groups' errors that reports a full volume, if
// there is one.
func withFullVolume(summary error, ofGroups []error) error {
	if k := slices.IndexFunc(ofGroups, isVolumeFull); k >= 0 {
		return fmt.Errorf("%w: %w", summary, ofGroups[k])
	}
	return summary
}

// explainFullVolume adds the remedy to the error of a backup that has found no space in dir.
func explainFullVolume(dir string, err error) error {
	if !isVolumeFull(err) {
		return err
	}
	return fmt.Errorf("%w; the volume of %s is full: enlarge it, or delete other files there", err,
		dir)
}

// explainFullRotation is explainFullVolume for the directory of --keep. raftctl never deletes an
// old backup to make space for a new one, because the new one may fail. The error therefore lists
// the backups that the operator could delete.
func explainFullRotation(p *dial.Processes, dir string, err error) error {
	if !isVolumeFull(err) {
		return err
	}
	now := time.Now().UTC().Format(backupTimeLayout)
	r, _ := readRotation(p, dir, now) // on an error, list no candidates
	var spare []string
	for k, old := range r.backups {
		if old == r.newest() || k == len(r.backups)-1 { // the last run may not have ended
			continue
		}
		if replaced, absent := r.lastIn(old); len(replaced)+len(absent) == 0 {
			spare = append(spare, filepath.Base(old.path))
		}
	}
	if len(spare) == 0 {
		return explainFullVolume(dir, err)
	}
	return fmt.Errorf("%w; the volume of %s is full: enlarge it, or delete some of these backups "+
		"there, which newer ones replace: %s; a lower --keep alone frees no space, because a "+
		"failed run deletes no complete backup", err, dir, print.FirstNames(spare))
}
