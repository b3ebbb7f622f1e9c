package raftctl

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/raftactor/internal/host/rescue"
	"example.com/raftactor/internal/platform/synced"
	"example.com/raftactor/node"
)

// backupTimeLayout names the backups of --keep, so that sorting by name sorts them by time.
const backupTimeLayout = "2006-01-02T150405Z"

// backUpAndRotate implements --keep. It adds a backup of all groups to a directory, and deletes the
// oldest backups beyond the limit. It keeps the last backup of a group whose name a different group
// has since taken. If the new backup fails, only other failed backups are deleted.
func (c *backupCommand) backUpAndRotate(out *printer, p *processes) error {
	if err := synced.MkdirAll(c.File, 0o700); err != nil {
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
		all, ids := append(complete, name), newBackupIDs(c.File)
		for k, old := range all[:max(0, len(all)-*c.Keep)] {
			if replaced := ids.replacedGroups(old, all[k+1:]); len(replaced) > 0 {
				out.note("%s stays until you delete it: it has the last backup of the former "+
					"group %s, whose name another group has taken", filepath.Join(c.File, old),
					firstNames(replaced))
			} else {
				outdated = append(outdated, old)
			}
		}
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

// groupIDs maps the name of each group in a backup to its ID.
type groupIDs map[string]node.GroupID

// backupIDs caches the groupIDs of the backups in a directory, so that each is read at most once.
type backupIDs struct {
	dir   string
	known map[string]groupIDs
}

func newBackupIDs(dir string) backupIDs { return backupIDs{dir, map[string]groupIDs{}} }

// of returns the IDs of the groups in a backup. It leaves out the files that cannot be read,
// because they cannot be restored either.
func (b backupIDs) of(backup string) groupIDs {
	if b.known[backup] == nil {
		b.known[backup] = groupIDs{}
		pattern := filepath.Join(rescue.Escape(filepath.Join(b.dir, backup)), "*"+backupSuffix+"*")
		files, _ := filepath.Glob(pattern) // the pattern is valid
		for _, file := range files {
			if opened, err := rescue.OpenBackup(file, b.dir); err == nil {
				b.known[backup][opened.Group] = opened.Meta.Configuration.Group
				_ = opened.Close() // it was only read
			}
		}
	}
	return b.known[backup]
}

// replacedGroups returns the quoted names of the groups in backup that the newer backups contain
// only with different IDs. A group that no newer backup contains counts as deleted, not as
// replaced.
func (b backupIDs) replacedGroups(backup string, newer []string) (names []string) {
	for name, id := range b.of(backup) {
		hasGroup := func(n string) bool { other, ok := b.of(n)[name]; return ok && other == id }
		hasName := func(n string) bool { _, ok := b.of(n)[name]; return ok }
		if !slices.ContainsFunc(newer, hasGroup) && slices.ContainsFunc(newer, hasName) {
			names = append(names, strconv.Quote(name))
		}
	}
	slices.Sort(names)
	return names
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

// removeBackup deletes a backup directory. It first renames it as incomplete, so that an
// interruption leaves no partial backup under the name of a complete one.
func removeBackup(path string) error {
	if !strings.Contains(filepath.Base(path), incompleteInfix) {
		if err := synced.Rename(path, path+incompleteInfix+"0"); err != nil {
			return err
		}
		path += incompleteInfix + "0"
	}
	return os.RemoveAll(path)
}
