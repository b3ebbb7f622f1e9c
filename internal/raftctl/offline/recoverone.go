package offline

import (
	"fmt"
	"path/filepath"

	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// choosePlan prints the plan for the group of --group, and returns it as a list of one.
func (c *Recover) choosePlan(
	out *print.Printer, stores []*persist.Inspection, all inventory,
) ([]recoveryPlan, error) {
	var survivors []rescue.Survivor
	for _, store := range stores {
		found, err := c.survivorsIn(store, all)
		if err != nil {
			return nil, err
		}
		survivors = append(survivors, found...)
	}
	plan, err := planRecovery(survivors)
	if err != nil {
		return nil, err
	}
	fates, err := c.askGroups(out, plan)
	if err != nil {
		return nil, err
	}
	if fate := fates[c.Group]; fate.Leader != nil {
		return nil, fmt.Errorf("the group %q %s: %s", c.Group, describeWorking(fate), rejoinAdvice)
	}
	describePlan(out, plan)
	if newer := all[c.Group].describeNewer(plan.newest()); newer != "" {
		out.Line("%s.", newer)
	}
	if others := all.namesBesides(c.Group); len(others) > 0 {
		out.Line("The directories have %s, which this command does not recover: %s. To recover "+
			"all groups, use --all.", print.Count(len(others), "other group"),
			print.FirstNames(others))
	}
	return []recoveryPlan{plan}, nil
}

// survivorsIn returns the members of the group in a directory.
func (c *Recover) survivorsIn(
	store *persist.Inspection, all inventory,
) (found []rescue.Survivor, err error) {
	if err := checkIntact(store); err != nil {
		return nil, err
	}
	// A repair may leave no member of the group, or none at all.
	isKnown := len(store.Members) == 0 || all[c.Group] != nil && len(all[c.Group].former) > 0
	for _, m := range store.Members {
		isKnown = isKnown || m.Group == c.Group
		if m.Group == c.Group && rescue.HasEntries(m) {
			found = append(found, rescue.Survivor{MemberInfo: m, Dir: store.Dir})
		}
	}
	switch {
	case !isKnown:
		return nil, unknownGroup(store, c.Group)
	case len(found) == 0:
		return nil, fmt.Errorf("%s has no entries of the group %q: leave it out; after a repair, "+
			"name its former files %s instead, and add --into NEW-DIR", store.Dir, c.Group,
			filepath.Join(store.Dir, "old-NUMBER"))
	}
	return found, nil
}

// describePlan prints the survivors of one group, and the missing entries.
func describePlan(out *print.Printer, plan recoveryPlan) {
	lines := [][]string{
		{"MEMBER", "LAST INDEX", "LAST TERM", "LAST COMMIT", "LAST WRITE", "DIRECTORY"},
	}
	for _, s := range plan.survivors {
		lines = append(lines, []string{
			s.String(), fmt.Sprint(s.Last), fmt.Sprint(s.LastTerm), fmt.Sprint(s.Commit),
			lastWrite(s.Time), s.Dir,
		})
	}
	out.Table(lines)
	newest := plan.newest()
	out.Line("\nThe group has %s, of which %d survived.", print.Count(plan.voters, "voter"),
		plan.surviving)
	if plan.hasMajority() {
		out.Line("That is a quorum: just start these members, and the group continues.")
		out.Line("Only if they report SUPERSEDED or elect no leader, recover them with --force.")
	}
	out.Line("Member %d has the newest log, and becomes the only member of a new group.", newest.ID)
	out.Line("Entries after %d are missing, if the lost members have acknowledged any.",
		newest.Last)
	if newest.Commit < newest.Last {
		out.Line("Entries %d to %d are kept, although they may never have been acknowledged.",
			newest.Commit+1, newest.Last)
	}
}

// concludeRecovery prints the next steps after the recovery of one group.
func concludeRecovery(out *print.Printer, plans []recoveryPlan, deleted []rescue.Survivor) {
	for _, other := range deleted {
		out.Line("The old member %d is deleted from %s.", other.ID, other.Dir)
	}
	newest := plans[0].newest()
	out.Line("Member %d is the only member of the new group.\n"+jumpNote+"\n\n"+NextSteps+
		"\n1. Start member %d as before.", newest.ID, newest.ID)
	DescribeJoining(out, newest.ID, newest.Configuration)
}
