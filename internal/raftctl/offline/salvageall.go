package offline

import (
	"errors"
	"fmt"
	"slices"

	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
)

// describeSalvages prints a line for each group, and returns the salvaged logs from which groups
// can be bootstrapped. The error counts the groups that cannot be salvaged.
func (c *Recover) describeSalvages(
	out *print.Printer, all *rescue.Salvages, known inventory,
) (logs []*rescue.SalvagedLog, _ error) {
	failures := 0
	table := [][]string{{"GROUP", "PLAN"}}
	isAlive := func(v rescue.Survivor) bool { return !rescue.IsDeleted(v, c.Dirs...) }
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
			action = fmt.Sprintf("bootstrap member %d with the entries up to %d",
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
	out.Table(table)
	out.Line("\nLater entries are missing, if only other members or corrupted parts had any.")
	describeUnnamed(out, all)
	if len(logs) == 0 {
		return nil, errors.New("the directories have no group to salvage: name more directories, " +
			"or restore a backup")
	}
	return logs, checkFailures(failures)
}

// concludeSalvages prints the next steps after the salvage of all groups.
func (c *Recover) concludeSalvages(out *print.Printer, _ *rescue.Salvages, founded int) {
	out.Line("\nBootstrapped in %s: %s.\n"+jumpNote+"\n\n"+NextSteps+
		"\n1. Start the process of %s on this directory, with its usual options.",
		c.Into, print.Count(founded, "group"), c.Dirs[0])
	DescribeJoiningAll(out)
}
