package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
)

type listCommand struct {
	Dir string `arg:"" help:"Directory of the store. It may be in use, a copy, or damaged."`
}

func (c *listCommand) Run(out *printer) error {
	found, err := inspect(c.Dir, persist.Inspect)
	if err != nil {
		return err
	}
	out.list(found)
	return out.faults(found)
}

type dumpCommand struct {
	Dir      string `arg:"" help:"Directory of the store. It may be in use, a copy, or damaged."`
	Group    string `placeholder:"G" help:"List only the records of this group."`
	Commands bool   `help:"Also show the commands, which may be confidential."`
}

func (c *dumpCommand) Run(out *printer) error {
	isKnown := c.Group == ""
	found, err := inspect(c.Dir, func(dir string) (*persist.Inspection, error) {
		return persist.Dump(dir, func(r *persist.RecordInfo) error {
			if command, ok := raft.DecodeCommand(r.Entry); ok && c.Commands {
				r.Detail += " " + readable(command)
			}
			if c.Group == "" || r.Member.Group == c.Group {
				isKnown = true
				out.record(r)
			}
			return out.err
		})
	})
	if err != nil {
		return err
	}
	if !isKnown {
		_ = out.faults(found)
		return unknownGroup(found, c.Group)
	}
	return out.faults(found)
}

// unknownGroup returns the error for a store without members of a group.
func unknownGroup(store *persist.Inspection, group string) error {
	var groups []string
	for _, m := range store.Members {
		groups = append(groups, m.Group)
	}
	return fmt.Errorf("%s has no data of the group %q; it has members of: %s", store.Dir, group,
		cmp.Or(strings.Join(slices.Compact(groups), ", "), "no group"))
}

// readable returns a command as it is if it is text, and otherwise in quotes with escapes.
func readable(command []byte) string {
	isHidden := func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) }
	if bytes.ContainsFunc(command, isHidden) {
		return strconv.Quote(string(command))
	}
	return string(command)
}

type verifyCommand struct {
	Dir string `arg:"" help:"Directory of the store. It may be in use, a copy, or damaged."`
}

func (c *verifyCommand) Run(out *printer) error {
	found, err := inspect(c.Dir, persist.Inspect)
	if err != nil {
		return err
	}
	err = out.faults(found)
	out.verdict(found)
	return err
}

type repairCommand struct {
	Dir string `arg:"" help:"Directory of the store. Stop its process first."`
	Yes bool   `help:"Make the changes. Without it, the command only describes them."`
}

func (c *repairCommand) Run(out *printer) error {
	found, err := inspect(c.Dir, persist.Inspect)
	if err != nil {
		return err
	}
	if found.OK() {
		out.line("%s is not damaged. Nothing has been changed.", c.Dir)
		return nil
	}
	aside, err := persist.Repair(c.Dir, func(plan *persist.RepairPlan) bool {
		_ = out.faults(plan.Found)
		out.line("\nThe store loses these files: %s", strings.Join(plan.Moved, ", "))
		out.line("These members keep their data: %s", cmp.Or(names(plan.Kept), "none"))
		out.line("These members start again from nothing: %s", cmp.Or(names(plan.Lost), "all"))
		return c.Yes
	})
	if err != nil {
		return err
	}
	if aside == "" {
		out.line("\nNothing has been changed. To repair the store, repeat the command with -yes.")
		return errReported
	}
	marker := filepath.Join(c.Dir, persist.RepairedFile)
	out.line("\nThe store is repaired. All former files are in %[1]s.\n"+
		"Next, start the process as before. Members without data get it from their groups again, "+
		"if a majority of the voters still has its data.\n"+
		"Otherwise, stop all members, and salvage the group from the files of all of them: "+
		"raftctl recover %[1]s OTHER-DIR... --group G --into NEW-DIR\n"+
		"To found the group without its data, delete %[2]s.", aside, marker)
	return nil
}

// inspect reads the store in a directory. The error for another directory has a hint.
func inspect(
	dir string, read func(string) (*persist.Inspection, error),
) (*persist.Inspection, error) {
	info, err := os.Stat(dir)
	switch {
	case err != nil:
		return nil, err
	case !info.IsDir():
		return nil, fmt.Errorf("%s is no directory", dir)
	}
	found, err := read(dir)
	if errors.Is(err, persist.ErrNoStore) {
		return nil, fmt.Errorf("%s has no store: it has no segments (*.wal)%s", dir,
			storesBelow(dir))
	}
	return found, err
}

// storesMax limits the stores in an error.
const storesMax = 5

// storesBelow names some directories in this one that have stores.
func storesBelow(dir string) string {
	segments, _ := filepath.Glob(filepath.Join(escape(dir), "*", "*.wal")) // the pattern is valid
	var stores []string
	for _, segment := range segments {
		if store := filepath.Dir(segment); !slices.Contains(stores, store) {
			stores = append(stores, store)
		}
	}
	switch {
	case len(stores) == 0:
		return ""
	case len(stores) > storesMax:
		stores = append(stores[:storesMax], "others")
	}
	return ", but there are stores in " + strings.Join(stores, ", ")
}

// escape returns a pattern that matches only the path.
func escape(path string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(path)
}
