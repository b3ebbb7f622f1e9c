package offline

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"example.com/raftactor/internal/platform/synced"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// SetAside is the command "wal set-aside".
type SetAside struct {
	Dir string `arg:"" help:"Directory of the store. Stop its process first."`
	Yes bool   `help:"Move the files. Without it, the command only describes them."`
}

// Help implements [kong.HelpProvider].
func (*SetAside) Help() string {
	return "The files move to DIR/aside-NUMBER, which needs no space, and also works if DIR is a " +
		"mount point. The process then starts without data, and restore accepts the directory."
}

// Run executes the command. The parser calls it.
func (c *SetAside) Run(out *print.Printer) error {
	names, err := rescue.Contents(c.Dir)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case len(names) == 0:
		// A new host has no store, so this is not an error. But warn, because after a typo in the
		// path, the real data would still be in use.
		if err != nil {
			out.Note("warning: %s does not exist: check the path", c.Dir)
		} else if !rescue.IsOfStore(c.Dir) {
			out.Note("warning: %s has never had a store: check the path", c.Dir)
		}
		out.Line("%s has no data. Nothing has been changed.", c.Dir)
		return nil
	case !rescue.IsOfStore(c.Dir):
		return fmt.Errorf("%s has other files, but no store%s", c.Dir, StoresBelow(c.Dir))
	case !c.Yes:
		out.Line("%s has: %s\nNothing has been changed. To move these aside, repeat the command "+
			"with --yes.", c.Dir, print.FirstNames(names))
		return nil
	}
	return rescue.KeepOwner(c.Dir, func() error {
		aside, err := rescue.SetAside(c.Dir)
		if err == nil {
			out.Line("%s has no data any more. Its former files are in %s.", c.Dir, aside)
		}
		return err
	})
}

// Clean is the command "wal clean".
type Clean struct {
	Dir   string `arg:"" help:"Directory of the store. It may be in use."`
	Yes   bool   `help:"Delete the files. Without it, the command only describes them."`
	Force bool   `help:"Delete them even if they may be the only copy of a group."`
}

// Help implements [kong.HelpProvider].
func (*Clean) Help() string {
	return "recover and repairs keep the former files of a store in DIR/old-NUMBER, and " +
		"set-aside in DIR/aside-NUMBER. Delete them only when all groups work again and have " +
		"their data. Your own files in these directories stay."
}

// Run executes the command. The parser calls it.
func (c *Clean) Run(out *print.Printer) error {
	leftovers, err := rescue.Leftovers(c.Dir)
	if err != nil {
		return err
	}
	var doomed, places, others []string
	for _, dir := range leftovers {
		ofStore, rest, err := rescue.SortOut(dir)
		switch {
		case err != nil:
			return err
		case len(rest) == 0:
			places = append(places, dir)
		case len(ofStore) > 0:
			places = append(places, "the store's files in "+dir)
		}
		doomed, others = append(doomed, ofStore...), append(others, rest...)
	}
	// Delete the marker last: it guards the other files.
	if _, err := os.Stat(c.marker()); err == nil {
		doomed, places = append(doomed, c.marker()), append(places, c.marker())
	}
	if err := c.delete(out, leftovers, doomed, strings.Join(places, ", ")); err != nil {
		return err
	}
	if len(others) > 0 {
		out.Line("These are not the store's, and stay: %s", print.FirstNames(others))
	}
	return nil
}

func (c *Clean) marker() string { return filepath.Join(c.Dir, persist.RepairedFile) }

// delete removes paths, if --yes and the safety check allow it. leftovers are the directories that
// repairs, recoveries and set-aside have left, and paths are the store's files in them. names
// describes paths for the operator.
func (c *Clean) delete(out *print.Printer, leftovers, paths []string, names string) error {
	if len(paths) == 0 {
		out.Line("%s has no former files%s.", c.Dir, StoresBelow(c.Dir))
		return nil
	}
	if !c.Force {
		if err := c.checkUnneeded(leftovers, names); err != nil {
			return err
		}
	}
	if !c.Yes {
		out.Line("Former files: %s\nNothing has been changed. If all groups work and have their "+
			"data, repeat the command with --yes to delete these.", names)
		return nil
	}
	for _, path := range paths {
		if err := synced.Remove(path); err != nil {
			return err
		}
	}
	out.Line("Deleted: %s", names)
	return nil
}

// checkUnneeded returns an error if leftovers, the directories of a store's former files, may
// contain the only copy of a group.
func (c *Clean) checkUnneeded(leftovers []string, names string) error {
	if _, err := os.Stat(c.marker()); err == nil {
		return fmt.Errorf("not deleting: a repaired member may not have its data back yet (%s "+
			"exists). If raftctl status --all shows every group working with its data, add "+
			"--force", c.marker())
	}
	const remedy = "first restore the data or let the process join its groups, or add --force"
	if !rescue.HasStore(c.Dir) || rescue.CheckFinished(c.Dir) != nil {
		return fmt.Errorf("%s has no complete store, so %s may be the only copy: %s", c.Dir, names,
			remedy)
	}
	only, err := rescue.OnlyCopies(c.Dir, leftovers)
	if err != nil {
		return fmt.Errorf("comparing %s with its former files, which --force omits: %w", c.Dir, err)
	}
	var groups []string
	for _, v := range only {
		groups = append(groups, fmt.Sprintf("%q in %s", v.Group, v.Dir))
	}
	if len(groups) > 0 {
		return fmt.Errorf("the former files may be the only copy of %s, because the store in %s "+
			"lacks that data or has begun anew: %s", print.FirstNames(groups), c.Dir, remedy)
	}
	return nil
}

// describeSpace prints how much space a copy of the log needs, and returns an error if too little
// is free.
func describeSpace(out *print.Printer, dir string, space persist.CopySpace) error {
	line := fmt.Sprintf("A copy of the log in %s needs %d MiB", dir,
		(space.NeededBytes+1<<20-1)>>20)
	if space.FreeBytes >= 0 {
		line += fmt.Sprintf(", and %d MiB are free", space.FreeBytes>>20)
	}
	out.Line("%s.", line)
	return space.Check()
}
