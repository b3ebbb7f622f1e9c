package main

import (
	"os"

	"example.com/raftactor/internal/rescue"
)

type verifyBackupCommand struct {
	File string `arg:"" help:"Backup, also in gzip, or - for the standard input."`
}

func (c *verifyBackupCommand) Run(out *printer) error {
	if rescue.HasStore(c.File) {
		return (&verifyCommand{Dir: c.File}).Run(out)
	}
	backup, err := rescue.OpenBackup(c.File, os.TempDir())
	if err != nil {
		return err
	}
	out.line("The backup is intact. It has the group %q up to index %d, in %s.", backup.Group,
		backup.Meta.Index, count(backup.Size(), "byte"))
	return backup.Close()
}
