package offline

import (
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/persist"
)

// List is the command "wal ls".
type List struct {
	Dir string `arg:"" help:"Directory of the store. It may be in use, a copy, or corrupted."`
}

// Run executes the command. The parser calls it.
func (c *List) Run(out *print.Printer) error {
	found, err := inspect(c.Dir, persist.Inspect)
	if err != nil {
		return err
	}
	printParts(out, found)
	return printFaults(out, found)
}

// Dump is the command "wal dump".
type Dump struct {
	Dir      string `arg:"" help:"Directory of the store. It may be in use, a copy, or corrupted."`
	Group    string `placeholder:"G" help:"List only the records of this group."`
	Commands bool   `help:"Also show the commands, which may be confidential."`
}

// Run executes the command. The parser calls it.
func (c *Dump) Run(out *print.Printer) error {
	isKnown := c.Group == ""
	found, err := inspect(c.Dir, func(dir string) (*persist.Inspection, error) {
		return persist.Dump(dir, func(r *persist.RecordInfo) error {
			if command, ok := session.DataOf(r.Entry); ok && c.Commands {
				r.Detail += " " + print.Readable(command)
			}
			if c.Group == "" || r.Member.Group == c.Group {
				isKnown = true
				printRecord(out, r)
			}
			return out.Err()
		})
	})
	if err != nil {
		return err
	}
	if !isKnown {
		_ = printFaults(out, found)
		return unknownGroup(found, c.Group)
	}
	return printFaults(out, found)
}

// Verify is the command "wal verify".
type Verify struct {
	Dir string `arg:"" help:"Directory of the store. It may be in use, a copy, or corrupted."`
}

// Run executes the command. The parser calls it.
func (c *Verify) Run(out *print.Printer) error {
	found, err := inspect(c.Dir, persist.Inspect)
	if err != nil {
		return err
	}
	printHistories(out, found.VerifyHistories())
	err = printFaults(out, found)
	printVerdict(out, found)
	return err
}
