package raftctl

import (
	"errors"
	"fmt"

	"example.com/raftactor/internal/rescue"
	"example.com/raftactor/persist"
)

// A recoveryPlan has what happens to all groups in the directories.
type recoveryPlan struct {
	// newest become the only members of new groups, and others are deleted.
	newest, others []rescue.Survivor
	// table has a line for each group. failures counts those that cannot be recovered.
	table    [][]string
	failures int
}

// recoverAll recovers each group without a majority in the locked stores.
func (c *recoverCommand) recoverAll(
	out *printer, stores []*persist.Inspection, all inventory, unlock func() error,
) error {
	for _, store := range stores {
		if err := checkIntact(store); err != nil {
			return err
		}
	}
	if err := c.warnOfUnnamed(out); err != nil {
		return err
	}
	if len(all) == 0 {
		return errors.New("the directories have no entries of any group; after a repair, name " +
			"their former files old-NUMBER instead, and add --into NEW-DIR")
	}
	plan := &recoveryPlan{table: [][]string{
		{"GROUP", "SURVIVED", "LAST INDEX", "LAST TERM", "LAST COMMIT", "LAST WRITE", "PLAN"},
	}}
	for _, name := range all.names() {
		if len(all[name].survivors) == 0 {
			plan.leaveOut(name, all[name])
		} else {
			c.addToPlan(plan, all[name])
		}
	}
	out.table(plan.table)
	out.line("\nTo recover: %d of %s. Entries after the last index are missing, if the lost "+
		"members have acknowledged any.", len(plan.newest), count(len(all), "group"))
	switch {
	case len(plan.newest) == 0:
		out.line("Nothing has been changed.")
	case !c.Yes:
		out.line("Nothing has been changed. If the other members are lost for good, repeat the " +
			"command with --yes.")
	default:
		if err := c.execute(out, plan, unlock); err != nil {
			return err
		}
	}
	return checkFailures(plan.failures)
}

// warnOfUnnamed reports the former files of repairs that have a group which no plan can name.
func (c *recoverCommand) warnOfUnnamed(out *printer) error {
	for _, dir := range c.Dirs {
		for _, former := range rescue.FormerFiles(dir) {
			unnamed, err := rescue.UnnamedEntries(former)
			if err != nil {
				return fmt.Errorf("reading the former files of a repair: %w", err)
			}
			if unnamed > 0 {
				out.note("%s has entries of a group whose name is damaged, so the plan may lack "+
					"it: compare the plan with the groups of your program", former)
			}
		}
	}
	return nil
}

// leaveOut adds a group without survivors.
func (plan *recoveryPlan) leaveOut(name string, group *traces) {
	action := group.skipped()
	if err := group.checkLost(); err != nil {
		plan.failures++
		action = "FAILED: " + err.Error()
	}
	plan.table = append(plan.table, []string{name, "-", "-", "-", "-", "-", action})
}

// addToPlan decides what happens to the survivors of one group.
func (c *recoverCommand) addToPlan(plan *recoveryPlan, group *traces) {
	survivors := group.survivors
	rescue.SortNewestFirst(survivors)
	newest := survivors[0]
	voters, surviving := countVoters(survivors)
	action := fmt.Sprintf("recover with member %d in %s", newest.ID, newest.Dir)
	switch err := rescue.CheckGroupIDs(survivors); {
	case err != nil:
		plan.failures++
		action = "FAILED: " + err.Error()
	case surviving > voters/2 && !c.Force:
		action = "skipped: a majority survived"
	default:
		plan.newest = append(plan.newest, newest)
		plan.others = append(plan.others, survivors[1:]...)
		if newer := group.describeNewer(newest); newer != "" {
			action += "; " + newer
		}
	}
	plan.table = append(plan.table, []string{
		newest.Group, fmt.Sprintf("%d of %d", surviving, voters), fmt.Sprint(newest.Last),
		fmt.Sprint(newest.LastTerm), fmt.Sprint(newest.Commit), lastWrite(newest.Time), action,
	})
}

// isDeleted reports whether a survivor has missed the deletion of its group.
func (c *recoverCommand) isDeleted(v rescue.Survivor) bool { return rescue.IsDeleted(v, c.Dirs...) }

// execute founds all new groups before it deletes a member, so that a failure loses no log.
func (c *recoverCommand) execute(out *printer, plan *recoveryPlan, unlock func() error) error {
	if err := c.keepCopies(out, unlock); err != nil {
		return err
	}
	err := rescue.Recover(plan.newest, out.progress("recovering", len(plan.newest)))
	if err == nil {
		err = rescue.Delete(plan.others...)
	}
	if err != nil {
		return fmt.Errorf("only some groups are recovered; to begin again, name the copies and "+
			"add --into NEW-DIR: %w", err)
	}
	out.line("Recovered: %s. Old members deleted: %d.\n\nNext steps:\n1. Start the processes of "+
		"these directories.", count(len(plan.newest), "group"), len(plan.others))
	if len(c.Dirs) > 1 {
		out.line("   Each group is now in only one of them. First add the others' addresses to " +
			"the Options.Join of each, unless its Options.Founders has them. Without Founders, " +
			"Open fails until the group runs there, so the program has to repeat that call.")
	}
	out.describeJoiningAll()
	return nil
}

func checkFailures(failures int) error {
	if failures > 0 {
		return fmt.Errorf("%s cannot be recovered: see FAILED above, and act on that before the "+
			"start, because a program founds a missing group empty", count(failures, "group"))
	}
	return nil
}
