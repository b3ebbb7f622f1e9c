package main

import (
	"os"

	"example.com/raftactor/internal/rescue"
)

type verifyBackupCommand struct {
	File string `arg:"" help:"Backup, also in gzip, a directory of them, or - for standard input."`
}

func (c *verifyBackupCommand) Run(out *printer) error {
	if rescue.HasStore(c.File) {
		return (&verifyCommand{Dir: c.File}).Run(out)
	}
	if files, _ := backupsIn(c.File); len(files) > 0 {
		groups, err := verifyAll(out, files, os.TempDir())
		if err == nil {
			out.line("The backups of %s are intact.", count(len(groups), "group"))
		}
		return err
	}
	backup, err := rescue.OpenBackup(c.File, os.TempDir())
	if err != nil {
		return err
	}
	out.line("The backup is intact. It has the group %q up to index %d, in %s.", backup.Group,
		backup.Meta.Index, count(backup.Size(), "byte"))
	return backup.Close()
}
