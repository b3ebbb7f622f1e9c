package backup

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	"github.com/alecthomas/kong"

	"example.com/raftactor/internal/raftctl/cmdline"
	"example.com/raftactor/internal/raftctl/offline"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/node"
)

// Restore is the command "restore".
type Restore struct {
	File string  `arg:"" help:"Backup of the group, also in gzip, or - for the standard input."`
	Dir  string  `arg:"" help:"New directory, or that of a stopped process."`
	ID   node.ID `default:"1" placeholder:"N" help:"Member ID. Default: as in the store, or 1."`
	All  bool    `help:"The file is a directory from backup --all: restore all its groups."`

	Partial bool `help:"With --all: restore the usable backups, even if others are not."`
}

// Validate is called by kong.
func (c *Restore) Validate() error {
	if c.Partial && !c.All {
		return errors.New("--partial needs --all")
	}
	return nil
}

// Help implements [kong.HelpProvider].
func (*Restore) Help() string {
	return "The group has one member, with the state in the backup. It is a new group, even if " +
		"the old one still exists, and its indices continue above the old ones. The member does " +
		"not start if it finds that the old group works. Otherwise, started with the ID and " +
		"address of an old member, it stops the old group. Other groups in the directory stay " +
		"as they are."
}

// Run executes the command. The parser calls it.
func (c *Restore) Run(out *print.Printer, line *kong.Context) error {
	// A process with an ID does not start on a store whose members have different ones.
	if !cmdline.HasFlag(line, "id") {
		c.ID = cmp.Or(rescue.CommonID(c.Dir), c.ID)
	}
	if c.All {
		return offline.CreateIn(out, c.Dir, func() error { return c.restoreAll(out) })
	}
	return offline.CreateIn(out, c.Dir, func() error { return c.restore(out) })
}

func (c *Restore) restore(out *print.Printer) error {
	if info, err := os.Stat(c.File); err == nil && info.IsDir() && c.File != "-" {
		return fmt.Errorf("%s is a directory: add --all if it is from backup --all, or name the "+
			"file of one backup", c.File)
	}
	backup, err := rescue.OpenBackup(c.File, c.Dir)
	if err != nil {
		return err
	}
	defer backup.Close()
	index, err := rescue.Restore(c.Dir, c.ID, backup)
	if err != nil {
		return err
	}
	out.Line("The group %q is restored as of index %d, with member %d in %s.",
		backup.Group, backup.Meta.Index, c.ID, c.Dir)
	out.Line("It continues after index %d, so that no index is issued twice.", index)
	out.Line("\n"+offline.NextSteps+
		"\n1. Start member %d on this directory, with its usual options.", c.ID)
	offline.DescribeJoining(out, c.ID, backup.Meta.Configuration)
	return nil
}
