package offline

import (
	"errors"
	"fmt"
	"slices"

	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// choosePlans prints a line for each group, and returns the plans for the groups without a quorum.
// An error beside plans counts the groups that cannot be recovered.
func (c *Recover) choosePlans(
	out *print.Printer, stores []*persist.Inspection, all inventory,
) ([]recoveryPlan, error) {
	for _, store := range stores {
		if err := checkIntact(store); err != nil {
			return nil, err
		}
	}
	if err := c.warnOfUnnamed(out); err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, errors.New("the directories have no entries of any group; after a repair, " +
			"name their former files old-NUMBER instead, and add --into NEW-DIR")
	}
	fates, err := c.askGroups(out, all.plans()...)
	if err != nil {
		return nil, err
	}
	plans, failures := c.planAll(out, all, fates)
	working := 0
	for _, fate := range fates {
		if fate.Leader != nil {
			working++
		}
	}
	isLost := func(plan recoveryPlan) bool { return !fates[plan.newest().Group].IsDeleted }
	switch {
	case working > 0 && !slices.ContainsFunc(plans, isLost):
		return nil, errors.Join(checkFailures(failures),
			fmt.Errorf("other processes still serve %s: %s", print.Count(working, "group"),
				rejoinAdvice))
	case len(plans) == 0:
		out.Line("Nothing has been changed.")
	}
	return plans, checkFailures(failures)
}

// warnOfUnnamed warns if the files that a repair has moved aside contain entries of a group whose
// name is unreadable. The plan cannot include that group.
func (c *Recover) warnOfUnnamed(out *print.Printer) error {
	for _, dir := range c.Dirs {
		for _, former := range rescue.FormerFiles(dir) {
			unnamed, err := rescue.UnnamedEntries(former)
			if err != nil {
				return fmt.Errorf("reading the former files of a repair: %w", err)
			}
			if unnamed > 0 {
				out.Note("%s has entries of a group whose name is corrupted, so the plan may lack "+
					"it: compare the plan with the groups of your program", former)
			}
		}
	}
	return nil
}

// plans returns a plan for each group whose survivors all have compatible group ids.
func (all inventory) plans() (plans []recoveryPlan) {
	for _, found := range all {
		if len(found.survivors) == 0 {
			continue
		}
		if plan, err := planRecovery(found.survivors); err == nil {
			plans = append(plans, plan)
		}
	}
	return plans
}

// planAll prints a line for each group, and returns the plans of those that are to be recovered.
// failures counts the groups that cannot be recovered.
func (c *Recover) planAll(
	out *print.Printer, all inventory, fates map[string]group.Fate,
) (plans []recoveryPlan, failures int) {
	table := [][]string{
		{"GROUP", "SURVIVED", "LAST INDEX", "LAST TERM", "LAST COMMIT", "LAST WRITE", "PLAN"},
	}
	add := func(cells []string, action string, err error) {
		if err != nil {
			failures++
			action = "FAILED: " + err.Error()
		}
		table = append(table, append(cells, action))
	}
	for _, name := range all.names() {
		found := all[name]
		if len(found.survivors) == 0 {
			add([]string{name, "-", "-", "-", "-", "-"}, found.skipped(), found.checkLost())
			continue
		}
		plan, err := planRecovery(found.survivors)
		newest, action := plan.newest(), "skipped: a quorum survived"
		if fate := fates[name]; fate.Leader != nil {
			action = "skipped: it " + describeWorking(fate)
		} else if err == nil && (c.Force || !plan.hasMajority()) {
			plans = append(plans, plan)
			action = fmt.Sprintf("recover with member %d in %s", newest.ID, newest.Dir)
			if newer := found.describeNewer(newest); newer != "" {
				action += "; " + newer
			}
		}
		add([]string{
			name, fmt.Sprintf("%d of %d", plan.surviving, plan.voters), fmt.Sprint(newest.Last),
			fmt.Sprint(newest.LastTerm), fmt.Sprint(newest.Commit), lastWrite(newest.Time),
		}, action, err)
	}
	out.Table(table)
	out.Line("\nTo recover: %d of %s. Entries after the last index are missing, if the lost "+
		"members have acknowledged any.", len(plans), print.Count(len(all), "group"))
	return plans, failures
}

// concludeRecoveries prints the next steps after the recovery of all groups.
func (c *Recover) concludeRecoveries(
	out *print.Printer, plans []recoveryPlan, deleted []rescue.Survivor,
) {
	out.Line("Recovered: %s. Old members deleted: %d.\n"+jumpNote+"\n\n"+NextSteps+
		"\n1. Start the processes of these directories.", print.Count(len(plans), "group"),
		len(deleted))
	if len(c.Dirs) > 1 {
		out.Line("   Each group is now in only one of them. First add the others' addresses to " +
			"the Options.Join of each, unless its Options.Founders has them. Without Founders, " +
			"Open fails until the group runs there, so the program has to repeat that call.")
	}
	DescribeJoiningAll(out)
}

func checkFailures(failures int) error {
	if failures > 0 {
		return fmt.Errorf("%s cannot be recovered: see FAILED above, and act on that before the "+
			"start, or these groups start without their data", print.Count(failures, "group"))
	}
	return nil
}
