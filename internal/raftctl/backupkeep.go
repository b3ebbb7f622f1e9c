package raftctl

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// backupTimeLayout names the backups of --keep, so that their order is that of their times.
const backupTimeLayout = "2006-01-02T150405Z"

// backUpInTurn adds a backup of all groups to a directory, and deletes the older ones beyond
// --keep. A failed backup displaces only other failed ones.
func (c *backupCommand) backUpInTurn(out *printer, p *processes) error {
	if err := os.MkdirAll(c.File, 0o700); err != nil {
		return err
	}
	name := time.Now().UTC().Format(backupTimeLayout)
	failure := c.backUpAll(out, p, filepath.Join(c.File, name))
	complete, incomplete, err := earlierBackups(c.File, name)
	if err != nil {
		return errors.Join(failure, err)
	}
	outdated := incomplete
	if failure == nil {
		outdated = append(outdated, complete[:max(0, len(complete)-(*c.Keep-1))]...)
	}
	for _, old := range outdated {
		if err := removeBackup(filepath.Join(c.File, old)); err != nil {
			return errors.Join(failure, err)
		}
		if !c.JSON {
			out.line("%s is deleted.", filepath.Join(c.File, old))
		}
	}
	return failure
}

// earlierBackups returns the backups that other runs with --keep have left in a directory, the
// oldest first. It omits the newest incomplete one, whose run may not have ended.
func earlierBackups(dir, own string) (complete, incomplete []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		stamp, _, isIncomplete := strings.Cut(e.Name(), incompleteInfix)
		_, invalid := time.Parse(backupTimeLayout, stamp)
		switch {
		case invalid != nil || !e.IsDir() || stamp == own:
		case isIncomplete:
			incomplete = append(incomplete, e.Name())
		default:
			complete = append(complete, e.Name())
		}
	}
	isOvertaken := func(name string) bool { return name > incomplete[len(incomplete)-1] }
	if len(incomplete) > 0 && !slices.ContainsFunc(complete, isOvertaken) {
		incomplete = incomplete[:len(incomplete)-1]
	}
	return complete, incomplete, err
}

// removeBackup first takes the name from a backup, so that an interruption leaves no part under it.
func removeBackup(path string) error {
	if !strings.Contains(filepath.Base(path), incompleteInfix) {
		if err := os.Rename(path, path+incompleteInfix+"0"); err != nil {
			return err
		}
		path += incompleteInfix + "0"
	}
	return os.RemoveAll(path)
}
