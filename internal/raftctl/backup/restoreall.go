package backup

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"example.com/raftactor/internal/raftctl/offline"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
)

// restoreAll restores all groups in a directory of backups, or none. With --partial, it restores
// those whose backups are usable.
func (c *Restore) restoreAll(out *print.Printer) error {
	backups, err := findBackups(c.File)
	if err != nil {
		return fmt.Errorf("--all needs a directory from backup --all: %w", err)
	}
	backups.verify(out, c.Dir)
	groups := backups.usable
	switch {
	case len(groups) == 0:
		return errors.New(backups.summary())
	case len(backups.problems) > 0 && !c.Partial:
		return fmt.Errorf("%s; nothing was restored: get a complete copy, or add --partial to "+
			"restore only the usable backups", backups.summary())
	}
	indices, err := rescue.RestoreAll(c.Dir, c.ID, groups, out.Progress("restoring", len(groups)))
	if err != nil {
		return err
	}
	out.Line("Restored: %s, each with member %d in %s.", print.Count(len(groups), "group"), c.ID,
		c.Dir)
	out.Line("Each continues after index %d or a higher one, so that no index is issued twice.",
		slices.Min(slices.Collect(maps.Values(indices))))
	if len(backups.problems) > 0 {
		out.Line("A group that was left out is empty when the program opens it. If you have "+
			"another backup of it, add that first: raftctl restore FILE %s --id %d", c.Dir, c.ID)
	}
	out.Line("\n" + offline.NextSteps +
		"\n1. Start the process on this directory, with its usual options.")
	offline.DescribeJoiningAll(out)
	return nil
}
