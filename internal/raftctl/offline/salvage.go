package offline

import (
	"slices"

	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/node"
)

// salvage implements --into: it bootstraps the selected groups in that directory, from the intact
// parts of the source directories. It only reads the sources.
func (c *Recover) salvage(out *print.Printer, known inventory) error {
	var all rescue.Salvages
	defer all.Close()
	var named []string
	describe, conclude, selected := c.describeSalvages, c.concludeSalvages, "groups"
	if !c.All {
		named = []string{c.Group}
		describe, conclude, selected = c.describeSalvage, c.concludeSalvage, "group"
	}
	for _, dir := range rescue.WithFormerFiles(c.Dirs) {
		isReplaced := func(group string) bool { return known[group].isReplacedIn(dir) }
		if err := all.Read(dir, named, isReplaced); err != nil {
			return err
		}
	}
	if err := rescue.CheckRoomFor(c.Into, all.Groups()...); err != nil {
		return err
	}
	logs, failure := describe(out, &all, known)
	if len(logs) > 0 {
		describeUncheckedGroups(out)
	}
	switch {
	case len(logs) == 0:
	case !c.Yes:
		out.Line("\nNothing has been changed. To bootstrap the %s, repeat the command with --yes.",
			selected)
	default:
		if err := all.Found(c.Into, logs, c.progress(out, "salvaging", len(logs))); err != nil {
			return err
		}
		conclude(out, &all, len(logs))
	}
	return failure
}

// describeSalvage prints which data of one group each directory contains, and returns its log.
func (c *Recover) describeSalvage(
	out *print.Printer, all *rescue.Salvages, known inventory,
) ([]*rescue.SalvagedLog, error) {
	survivors := all.Survivors(c.Group)
	for _, dir := range rescue.WithFormerFiles(c.Dirs) {
		k := slices.IndexFunc(survivors, func(v rescue.Survivor) bool { return v.Dir == dir })
		if k < 0 {
			out.Line(replacedNote, dir)
			continue
		}
		out.Line("%s: snapshot at %d, last intact entry %d", dir, survivors[k].Snapshot,
			survivors[k].Last)
	}
	log, err := all.Log(c.Group)
	if err != nil {
		return nil, err
	}
	describeLog(out, log)
	describeUnnamed(out, all)
	if note := known[c.Group].deletionNote(); note != "" {
		out.Line("Only the former files of a repair have this group%s.", note)
	}
	if others := known.namesBesides(append(storedGroups(c.Into), c.Group)...); len(others) > 0 {
		out.Line("%s lacks %s of these directories: %s. If you start the program now, these "+
			"groups start without their data. First repeat the command for each group with the "+
			"same --into, or use --all.",
			c.Into, print.Count(len(others), "other group"), print.FirstNames(others))
	}
	return []*rescue.SalvagedLog{log}, nil
}

// concludeSalvage prints the next steps after the salvage of one group.
func (c *Recover) concludeSalvage(out *print.Printer, all *rescue.Salvages, _ int) {
	survivors := all.Survivors(c.Group)
	id := rescue.FirstID(survivors)
	out.Line("\nMember %d in %s is the only member of the new group.\n"+jumpNote+"\n\n"+NextSteps+
		"\n1. Start member %[1]d on this directory, with its usual options.", id, c.Into)
	var old node.Configuration
	for _, v := range survivors {
		old.Members = append(old.Members, v.Configuration.Members...)
	}
	DescribeJoining(out, id, old)
}

func describeLog(out *print.Printer, log *rescue.SalvagedLog) {
	out.Line("Entries up to %d are intact, %d of them in a snapshot. The last ones may never "+
		"have been acknowledged.", log.Last, log.Snapshot)
	if log.Newest > log.Last {
		out.Line("Entries %d to %d are LOST: entry %[1]d is corrupted or in doubt in all "+
			"directories.", log.Last+1, log.Newest)
	}
	out.Line("Entries after %d are missing, if only other members or corrupted parts had any.",
		max(log.Last, log.Newest))
}

func describeUnnamed(out *print.Printer, all *rescue.Salvages) {
	if all.Unnamed > 0 {
		out.Line("Entries that are ignored because the name of their group is corrupted: %d.",
			all.Unnamed)
	}
}
