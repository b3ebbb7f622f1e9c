package offline

import (
	"cmp"
	"path/filepath"
	"strings"

	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// Repair is the command "wal repair".
type Repair struct {
	Dir string `arg:"" help:"Directory of the store. Stop its process first."`
	Yes bool   `help:"Make the changes. Without it, the command only describes them."`
}

const unrepaired = "\nNothing has been changed. To repair the store, repeat the command with --yes."

// Run executes the command. The parser calls it.
func (c *Repair) Run(out *print.Printer) error {
	return rescue.KeepOwner(c.Dir, func() error { return c.repair(out) })
}

func (c *Repair) repair(out *print.Printer) error {
	if former := rescue.FormerFiles(c.Dir); len(former) > 0 && !rescue.HasStore(c.Dir) {
		return c.finish(out, former[0])
	}
	found, err := inspect(c.Dir, persist.Inspect)
	if err != nil {
		return err
	}
	if found.OK() {
		out.Line("%s is not corrupted. Nothing has been changed.", c.Dir)
		return nil
	}
	var noSpace error
	aside, err := persist.Repair(c.Dir, func(plan *persist.RepairPlan) bool {
		_ = printFaults(out, plan.Found)
		out.Line("\nThe store loses these files: %s", strings.Join(plan.Moved, ", "))
		out.Line("These members keep their data: %s", cmp.Or(names(plan.Kept), "none"))
		c.describeLoss(out, rescue.PlannedLoss(plan))
		noSpace = describeSpace(out, c.Dir, plan.Space)
		return c.Yes && noSpace == nil
	})
	if err = cmp.Or(err, noSpace); err != nil {
		return err
	}
	if aside == "" {
		out.Line(unrepaired)
		return print.ErrReported
	}
	c.describeNextSteps(out, aside)
	return nil
}

// describeLoss names the members that lose their data, and those that would not get it back.
func (c *Repair) describeLoss(out *print.Printer, loss rescue.Loss) {
	var lost, needed []string
	for _, v := range loss.Members {
		lost = append(lost, strings.TrimSuffix(v.String(), "/0")) // a snapshot names no member ID
		if v.IsNeededForMajority() {
			needed = append(needed, v.Group)
		}
	}
	if loss.HiddenIn != "" {
		lost = append(lost, "all whose names the corruption hides")
	}
	out.Line("These members start again from nothing: %s", cmp.Or(strings.Join(lost, ", "), "none"))
	if len(needed) > 0 {
		out.Line("These groups have no quorum without this store, so a repair brings NO DATA "+
			"back: %s. To keep their data, run: raftctl recover %s --all --into NEW-DIR",
			print.FirstNames(needed), c.Dir)
	}
}

// finish creates the empty store of a repair that was interrupted after it had moved all files.
func (c *Repair) finish(out *print.Printer, aside string) error {
	out.Line("An earlier repair has moved all files, and %s has no new store yet.", c.Dir)
	if !c.Yes {
		out.Line(unrepaired)
		return print.ErrReported
	}
	if err := rescue.WithStore(c.Dir, func(*persist.Store) error { return nil }); err != nil {
		return err
	}
	c.describeNextSteps(out, aside)
	return nil
}

func (c *Repair) describeNextSteps(out *print.Printer, aside string) {
	marker := filepath.Join(c.Dir, persist.RepairedFile)
	out.Line("\nThe store is repaired. All former files are in %[1]s.\n"+
		"Next, start the process as before. Members without data get it from their groups again, "+
		"if a quorum of the voters still has its data.\n"+
		"Otherwise, stop all members, and salvage the group from the files of all of them: "+
		"raftctl recover %[1]s OTHER-DIR... --group G --into NEW-DIR\n"+
		"To bootstrap the group without its data, delete %[2]s.", aside, marker)
	describeRespawning(out)
}
