package raftctl

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"example.com/raftactor/internal/resources/rescue"
)

// restoreAll restores all groups in a directory of backups, or none. With --partial, it restores
// those whose backups are usable.
func (c *restoreCommand) restoreAll(out *printer) error {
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
	indices, err := rescue.RestoreAll(c.Dir, c.ID, groups, out.progress("restoring", len(groups)))
	if err != nil {
		return err
	}
	out.line("Restored: %s, each with member %d in %s.", count(len(groups), "group"), c.ID, c.Dir)
	out.line("Each continues after index %d or a higher one, so that no index is issued twice.",
		slices.Min(slices.Collect(maps.Values(indices))))
	if len(backups.problems) > 0 {
		out.line("A group that was left out is empty when the program opens it. If you have "+
			"another backup of it, add that first: raftctl restore FILE %s --id %d", c.Dir, c.ID)
	}
	out.line("\n" + nextSteps + "\n1. Start the process on this directory, with its usual options.")
	out.describeJoiningAll()
	return nil
}

// describeJoiningAll prints how members join many new groups.
func (p *printer) describeJoiningAll() {
	p.line("2. Start the other processes with directories without data of these groups. Add the " +
		"addresses of step 1 to their Options.Join, unless their Options.Founders has them: " +
		"otherwise founders may bootstrap empty groups.\n" +
		"A member of an old group that comes back cannot join the new one. When they meet, it " +
		"stops serving, and reports SUPERSEDED and GROUP_CONFLICT.")
	p.describeSpawning("the only member of each new group")
}
