package inspect

import (
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/alecthomas/kong"

	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/value/codec/show"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/persist"
)

// Show is the command "show".
type Show struct {
	dataSource `embed:""`

	Raw bool `help:"Print the bytes of the state, such as protobuf, instead of JSON."`
}

// Help implements [kong.HelpProvider].
func (*Show) Help() string {
	return "With --at, the command reads the current state of the first member that serves. The " +
		"member of your own state machine takes a snapshot for that, as for a backup. The path " +
		"is a backup (also in gzip, or - for the standard input), a directory of backup --all, " +
		"or a member's directory. There, the command prints the last snapshot, and says how many " +
		"later commands that lacks.\n\n" +
		"The JSON has no line breaks: pipe it to jq. docs/operating/inspecting.md lists the " +
		"spellings of the values that JSON cannot express."
}

// Validate checks the arguments. The parser calls it.
func (c *Show) Validate(line *kong.Context) error { return c.check(line) }

// Run executes the command. The parser calls it.
func (c *Show) Run(out *print.Printer) error {
	switch {
	case c.Raw && print.IsTerminal(out.Out):
		return errors.New("--raw prints bytes that could act on the terminal: redirect the output")
	case c.Path == "":
		return c.running().Use(func(client *dial.GroupClient) error {
			return c.showRunning(out, client)
		})
	case c.isStore():
		return c.showStored(out)
	}
	meter := out.StartMeter("verifying the backup")
	backup, err := c.openBackup()
	if meter.Stop(); err != nil {
		return err
	}
	defer backup.Close()
	out.Note("the backup has the group %q %s", backup.Group, print.Moment(backup.Meta))
	return c.printFile(out, backup)
}

func (c *Show) showStored(out *print.Printer) error {
	m, err := c.storedMember()
	if err != nil {
		return err
	}
	later, unconfirmed, err := countLaterCommands(m)
	if err != nil {
		return err
	}
	doubt := ""
	if unconfirmed > 0 {
		doubt = fmt.Sprintf(" (%d unconfirmed)", unconfirmed)
	}
	if m.Snapshot == 0 {
		return fmt.Errorf("member %v has no snapshot, and only its program can compute the state "+
			"from %s%s: start the group and use --at, or list the commands with raftctl log",
			m.MemberName, print.Count(later, "command"), doubt)
	}
	snapshot, err := m.OpenSnapshot()
	if err != nil {
		return err
	}
	defer snapshot.Close()
	rest := "this member's log has no later command"
	if later > 0 {
		rest = fmt.Sprintf("it lacks %s%s in the log, which raftctl log --from %d lists",
			print.Count(later, "later command"), doubt, m.Snapshot+1)
	}
	out.Note("the snapshot has the group %q %s; %s", m.Group, print.Moment(snapshot.Meta), rest)
	return c.printFile(out, snapshot)
}

// countLaterCommands counts the commands after a member's snapshot.
func countLaterCommands(m *persist.StoredMember) (all, unconfirmed int, _ error) {
	commands, err := newStoredCommands(m)
	if err != nil {
		return 0, 0, err
	}
	err = commands.read(m.Snapshot+1, math.MaxUint64, func(c loggedCommand) error {
		if all++; c.isUnconfirmed {
			unconfirmed++
		}
		return nil
	})
	return all, unconfirmed, err
}

func (c *Show) printFile(out *print.Printer, snapshot *persist.Backup) error {
	data := io.NewSectionReader(snapshot, 0, snapshot.Size())
	if err := session.SkipHeader(data); err != nil {
		return err
	}
	return c.print(out, data, snapshot.Size())
}

// print prints a state. size is about its length, or zero if that is unknown.
func (c *Show) print(out *print.Printer, state io.Reader, size int64) error {
	meter := out.StartMeter("reading the state")
	defer meter.Stop()
	if state = meter.Count(state, size); c.Raw {
		return show.Raw(out.Out, state)
	}
	switch err := show.State(out.Out, state); {
	case errors.Is(err, show.ErrMessage):
		return fmt.Errorf("cannot show the state: %w; --raw prints its bytes, for protoc --decode",
			err)
	case errors.Is(err, show.ErrForeign):
		return fmt.Errorf("cannot show the state: %w; it is protobuf, or comes from a Codec or a "+
			"state machine of the program; --raw prints its bytes", err)
	case err != nil:
		return err
	}
	out.Line("")
	return nil
}
