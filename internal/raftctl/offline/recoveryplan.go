package offline

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"

	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// A recoveryPlan describes what a recovery does with the surviving members of one group.
type recoveryPlan struct {
	// survivors are sorted by their logs, the newest first. The first becomes the only member of a
	// new group, and the others are deleted.
	survivors []rescue.Survivor
	// voters counts the voters in the newest log's configuration. surviving counts how many of them
	// are survivors.
	voters, surviving int
}

// planRecovery returns the plan for survivors, which must not be empty. It also returns an error if
// they belong to different groups of the same name. The plan is complete even then, so that it can
// be printed.
func planRecovery(survivors []rescue.Survivor) (recoveryPlan, error) {
	rescue.SortNewestFirst(survivors)
	plan := recoveryPlan{survivors: survivors}
	for _, m := range plan.newest().Configuration.Members {
		if m.Suffrage != node.Voter {
			continue
		}
		plan.voters++
		if slices.ContainsFunc(survivors, func(s rescue.Survivor) bool { return s.ID == m.ID }) {
			plan.surviving++
		}
	}
	return plan, rescue.CheckGroupIDs(survivors)
}

func (p recoveryPlan) newest() rescue.Survivor { return p.survivors[0] }

func (p recoveryPlan) hasMajority() bool { return p.surviving > p.voters/2 }

// execute carries out plans in the locked stores, and returns the deleted members. It bootstraps
// all new groups before it deletes a member, so that a failure loses no log.
func (c *Recover) execute(
	out *print.Printer, plans []recoveryPlan, unlock func() error,
) (deleted []rescue.Survivor, err error) {
	if err := c.keepCopies(out, unlock); err != nil {
		return nil, err
	}
	var newest []rescue.Survivor
	for _, plan := range plans {
		newest, deleted = append(newest, plan.newest()), append(deleted, plan.survivors[1:]...)
	}
	err = rescue.Recover(newest, c.progress(out, "recovering", len(newest)))
	isFounded := err == nil
	if isFounded {
		err = rescue.Delete(deleted...)
	}
	switch {
	case err != nil && c.All:
		err = fmt.Errorf("only some groups are recovered; to begin again, name the copies and "+
			"add --into NEW-DIR: %w", err)
	case err != nil && isFounded:
		err = fmt.Errorf("the new group exists, but an old member does, too: %w", err)
	}
	return deleted, err
}

// progress is [print.Printer.Progress] with --all. For a single group, it reports nothing.
func (c *Recover) progress(out *print.Printer, activity string, total int) (step func()) {
	if !c.All {
		return func() {}
	}
	return out.Progress(activity, total)
}

// checkSpace prints the space that keepCopies needs, and returns an error if too little is free.
func (c *Recover) checkSpace(out *print.Printer) error {
	for _, dir := range c.Dirs {
		space, err := persist.SpaceForCopy(dir)
		if err == nil {
			err = describeSpace(out, dir, space)
		}
		if errors.Is(err, syscall.ENOSPC) {
			err = fmt.Errorf("%w, or, if the quorum is lost, add --into and a directory on "+
				"another volume", err)
		}
		if err != nil {
			return fmt.Errorf("nothing has been changed: %w", err)
		}
	}
	return nil
}

// keepCopies copies each store, and then unlocks all.
func (c *Recover) keepCopies(out *print.Printer, unlock func() error) error {
	out.Line("")
	var copies []string
	for _, dir := range c.Dirs {
		copied, err := persist.KeepCopy(dir)
		if err != nil {
			for _, earlier := range copies {
				err = errors.Join(err, os.RemoveAll(earlier))
			}
			return err
		}
		copies = append(copies, copied)
		out.Line("The former files of %s are copied to %s.", dir, copied)
	}
	return unlock()
}
