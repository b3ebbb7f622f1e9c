package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"example.com/raftactor/internal/parallel"
	"example.com/raftactor/internal/rescue"
)

// restoreAll restores all groups in a directory of backups, or none.
func (c *restoreCommand) restoreAll(out *printer) error {
	files, err := backupsIn(c.File)
	if err != nil {
		return fmt.Errorf("--all needs a directory from backup --all: %w", err)
	}
	if len(files) == 0 {
		return fmt.Errorf("%s has no backups (*%s)", c.File, backupSuffix)
	}
	groups, err := verifyAll(out, files, c.Dir)
	if err != nil {
		return err
	}
	err = rescue.RestoreAll(c.Dir, c.ID, groups, out.progress("restoring", len(groups)))
	if err != nil {
		return err
	}
	out.line("Restored: %s, each with member %d in %s.\n\nNext steps:\n1. Start the process on "+
		"this directory, with its usual options.", count(len(groups), "group"), c.ID, c.Dir)
	out.describeJoiningAll()
	return nil
}

// backupsIn returns the backups in a directory, also those in gzip.
func backupsIn(dir string) (files []string, err error) {
	if info, err := os.Stat(dir); err == nil && !info.IsDir() { // to open a pipe would wait
		return nil, fmt.Errorf("%s is no directory", dir)
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if strings.HasSuffix(strings.TrimSuffix(e.Name(), ".gz"), backupSuffix) {
			files = append(files, filepath.Join(dir, e.Name()))
		}
	}
	return files, err
}

// verifyAll reads backups, and returns the file of each group. It unpacks gzip at tempDir.
func verifyAll(out *printer, files []string, tempDir string) (map[string]string, error) {
	names, errs := make([]string, len(files)), make([]error, len(files))
	step := out.progress("verifying", len(files))
	parallel.Each(len(files), groupsAtOnce, func(k int) {
		defer step()
		backup, err := rescue.OpenBackup(files[k], tempDir)
		if err == nil {
			names[k], err = backup.Group, backup.Close()
		}
		errs[k] = err
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	groups := map[string]string{}
	for k, name := range names {
		if other := groups[name]; other != "" {
			return nil, fmt.Errorf("%s and %s are backups of the same group %q: move one away",
				other, files[k], name)
		}
		groups[name] = files[k]
	}
	return groups, nil
}

// describeJoiningAll prints how members join many new groups.
func (p *printer) describeJoiningAll() {
	p.line("2. Start the other processes with directories without data of these groups. Those " +
		"with Options.Founders keep their options, and the others get Options.Join.\n" +
		"A member of an old group that comes back cannot join the new one. When they meet, it " +
		"stops serving, and reports SUPERSEDED and GROUP_CONFLICT.")
}
