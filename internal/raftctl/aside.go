package raftctl

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"example.com/raftactor/internal/host/rescue"
	"example.com/raftactor/persist"
)

type setAsideCommand struct {
	Dir string `arg:"" help:"Directory of the store. Stop its process first."`
	Yes bool   `help:"Move the files. Without it, the command only describes them."`
}

// Help implements [kong.HelpProvider].
func (*setAsideCommand) Help() string {
	return "The files move to DIR/aside-NUMBER, which needs no space, and also works if DIR is a " +
		"mount point. The process then starts without data, and restore accepts the directory."
}

func (c *setAsideCommand) Run(out *printer) error {
	names, err := rescue.Contents(c.Dir)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case len(names) == 0:
		out.line("%s has no data. Nothing has been changed.", c.Dir)
		return nil
	case !rescue.IsOfStore(c.Dir):
		return fmt.Errorf("%s has other files, but no store%s", c.Dir, storesBelow(c.Dir))
	case !c.Yes:
		out.line("%s has: %s\nNothing has been changed. To move these aside, repeat the command "+
			"with --yes.", c.Dir, firstNames(names))
		return nil
	}
	return rescue.KeepOwner(c.Dir, func() error {
		aside, err := rescue.SetAside(c.Dir)
		if err == nil {
			out.line("%s has no data any more. Its former files are in %s.", c.Dir, aside)
		}
		return err
	})
}

type cleanCommand struct {
	Dir   string `arg:"" help:"Directory of the store. It may be in use."`
	Yes   bool   `help:"Delete the files. Without it, the command only describes them."`
	Force bool   `help:"Also if they may be the only copy of a group."`
}

// Help implements [kong.HelpProvider].
func (*cleanCommand) Help() string {
	return "recover and repairs keep the former files of a store in DIR/old-NUMBER, and set-aside " +
		"in DIR/aside-NUMBER. Delete them only when all groups work again and have their data."
}

func (c *cleanCommand) Run(out *printer) error {
	leftovers, err := rescue.Leftovers(c.Dir)
	if err != nil {
		return err
	}
	marker := filepath.Join(c.Dir, persist.RepairedFile)
	_, unmarked := os.Stat(marker)
	if unmarked == nil {
		leftovers = append(leftovers, marker) // last, because it protects the others
	}
	names := strings.Join(leftovers, ", ")
	switch {
	case len(leftovers) == 0:
		out.line("%s has no former files%s.", c.Dir, storesBelow(c.Dir))
		return nil
	case unmarked == nil && !c.Force:
		return fmt.Errorf("a member that a repair has emptied may still wait for its data, as %s "+
			"shows: if status --all --wait succeeds with all your groups, add --force", marker)
	case (!rescue.HasStore(c.Dir) || rescue.CheckFinished(c.Dir) != nil) && !c.Force:
		return fmt.Errorf("%s has no complete store, so %s may be the only copy: first restore "+
			"the data or let the process join its groups, or add --force", c.Dir, names)
	case !c.Yes:
		out.line("Former files: %s\nNothing has been changed. If all groups work and have their "+
			"data, repeat the command with --yes to delete these.", names)
		return nil
	}
	for _, path := range leftovers {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	out.line("Deleted: %s", names)
	return nil
}

// describeSpace prints the space for the copy of a log, and returns an error if it is missing.
func (p *printer) describeSpace(dir string, space persist.CopySpace) error {
	line := fmt.Sprintf("A copy of the log in %s needs %d MiB", dir,
		(space.NeededBytes+1<<20-1)>>20)
	if space.FreeBytes >= 0 {
		line += fmt.Sprintf(", and %d MiB are free", space.FreeBytes>>20)
	}
	p.line("%s.", line)
	return space.Check()
}
