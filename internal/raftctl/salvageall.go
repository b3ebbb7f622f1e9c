package raftctl

import (
	"errors"
	"fmt"
	"slices"

	"example.com/raftactor/internal/rescue"
)

// salvageAll founds all groups in a new directory. It only reads the others.
func (c *recoverCommand) salvageAll(out *printer, known inventory) error {
	var all rescue.Salvages
	defer all.Close()
	for _, dir := range rescue.WithFormerFiles(c.Dirs) {
		isReplaced := func(group string) bool { return known[group].isReplacedIn(dir) }
		if err := all.Read(dir, isReplaced); err != nil {
			return err
		}
	}
	if err := rescue.CheckRoomFor(c.Into, all.Groups()...); err != nil {
		return err
	}
	logs, failures := c.describeSalvages(out, &all, known)
	switch {
	case len(logs) == 0:
		return errors.New("the directories have no group to salvage: name more directories, or " +
			"restore a backup")
	case !c.Yes:
		out.line("\nNothing has been changed. To found the groups, repeat the command with --yes.")
	default:
		if err := all.Found(c.Into, logs, out.progress("salvaging", len(logs))); err != nil {
			return err
		}
		out.line("\nFounded in %s: %s.\n\nNext steps:\n1. Start the process of %s on this "+
			"directory, with its usual options.", c.Into, count(len(logs), "group"), c.Dirs[0])
		out.describeJoiningAll()
	}
	return checkFailures(failures)
}

// describeSalvages prints a line for each group, and returns the logs of those that can be founded.
func (c *recoverCommand) describeSalvages(
	out *printer, all *rescue.Salvages, known inventory,
) (logs []*rescue.SalvagedLog, failures int) {
	table := [][]string{{"GROUP", "PLAN"}}
	isAlive := func(v rescue.Survivor) bool { return !c.isDeleted(v) }
	names := append(all.Groups(), known.names()...)
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		log, err := all.Log(name)
		var action string
		switch {
		case err != nil && known[name].hasOnlyLeft():
			action = leftGroup
		case !slices.ContainsFunc(all.Survivors(name), isAlive):
			action = deletedGroup
		case err != nil:
			failures++
			action = "FAILED: " + err.Error()
		default:
			logs = append(logs, log)
			action = fmt.Sprintf("found member %d with the entries up to %d",
				rescue.FirstID(all.Survivors(name)), log.Last)
			if log.Newest > log.Last {
				action += fmt.Sprintf("; %d to %d are LOST", log.Last+1, log.Newest)
			}
			action += known[name].deletionNote()
			if t := known[name]; t != nil {
				for _, dir := range t.replaced {
					action += "; " + fmt.Sprintf(replacedNote, dir)
				}
			}
		}
		table = append(table, []string{name, action})
	}
	out.table(table)
	out.line("\nLater entries are missing, if only other members or damaged parts had any.")
	if all.Unnamed > 0 {
		out.line("Entries that are ignored because the name of their group is damaged: %d.",
			all.Unnamed)
	}
	return logs, failures
}
