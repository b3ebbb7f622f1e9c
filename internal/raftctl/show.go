package raftctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/alecthomas/kong"

	"example.com/raftactor/internal/engine/session"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

type showCommand struct {
	dataSource `embed:""`

	Raw bool `help:"Print the bytes of the state, such as protobuf, instead of JSON."`
}

// Help implements [kong.HelpProvider].
func (*showCommand) Help() string {
	return "With --at, a member takes a snapshot and sends it, as for a backup. The path is a " +
		"backup (also in gzip, or - for the standard input), a directory of backup --all, or a " +
		"member's directory. There, the command prints the last snapshot, and says how many " +
		"later commands that lacks.\n\n" +
		"The JSON has no line breaks: pipe it to jq. docs/operating/inspecting.md lists the " +
		"spellings of the values that JSON cannot express."
}

// Validate checks the arguments. The parser calls it.
func (c *showCommand) Validate(line *kong.Context) error { return c.check(line) }

func (c *showCommand) Run(out *printer) error {
	switch {
	case c.Raw && isTerminal(out.w):
		return errors.New("--raw prints bytes that could act on the terminal: redirect the output")
	case c.Path == "":
		return c.running().use(func(client *groupClient) error { return c.showRunning(out, client) })
	case c.isStore():
		return c.showStored(out)
	}
	meter := out.startMeter("verifying the backup")
	backup, err := c.openBackup()
	if meter.stop(); err != nil {
		return err
	}
	defer backup.Close()
	out.note("the backup has the group %q %s", backup.Group, describeMoment(backup.Meta))
	return c.printFile(out, backup)
}

func (c *showCommand) showRunning(out *printer, client *groupClient) error {
	sources, err := client.awaitBackupSources()
	if err != nil {
		return fmt.Errorf("%w\nWhile a group does not work, raftctl show DIR prints the last "+
			"snapshot in a member's directory.", err)
	}
	source, err := group.TryBackup(sources,
		func(s group.BackupSource) error {
			meter := out.startMeter("waiting for the snapshot")
			defer meter.stop()
			return client.readSnapshot(context.Background(), s.Member, newSnapshot, plainOnly,
				func(meta node.SnapshotMeta, snapshot io.Reader) error {
					meter.stop()
					out.note("member %d has the group %q %s", s.Status.Id, client.group,
						describeMoment(meta))
					return c.print(out, snapshot, 0)
				})
		},
		func(_ group.BackupSource, err error) { out.note("%v; asking the other addresses", err) })
	if err == nil {
		g, _ := client.statuses(context.Background()) // on an error, check only the source
		warnOfDoubts(out, "the output", copied{name: client.group, source: source.Status, group: g})
	}
	return err
}

func (c *showCommand) showStored(out *printer) error {
	m, err := c.storedMember()
	if err != nil {
		return err
	}
	later, err := describeLaterCommands(m)
	if err != nil {
		return err
	}
	if m.Snapshot == 0 {
		return fmt.Errorf("member %v has no snapshot, and only its program can compute the state "+
			"from %s: start the group and use --at, or list the commands with raftctl log",
			m.MemberName, later)
	}
	snapshot, err := m.OpenSnapshot()
	if err != nil {
		return err
	}
	defer snapshot.Close()
	out.note("the snapshot has the group %q %s; it lacks %s in the log, which "+
		"raftctl log --from %d lists", m.Group, describeMoment(snapshot.Meta), later, m.Snapshot+1)
	return c.printFile(out, snapshot)
}

// describeLaterCommands counts the commands after a member's snapshot.
func describeLaterCommands(m *persist.StoredMember) (string, error) {
	commands, err := newStoredCommands(m)
	if err != nil {
		return "", err
	}
	all, unconfirmed := 0, 0
	err = commands.read(m.Snapshot+1, math.MaxUint64, func(c loggedCommand) error {
		if all++; c.isUnconfirmed {
			unconfirmed++
		}
		return nil
	})
	text := count(all, "later command")
	if m.Snapshot == 0 {
		text = count(all, "command")
	}
	if unconfirmed > 0 {
		text += fmt.Sprintf(" (%d unconfirmed)", unconfirmed)
	}
	return text, err
}

func (c *showCommand) printFile(out *printer, snapshot *persist.Backup) error {
	return c.print(out, io.NewSectionReader(snapshot, 0, snapshot.Size()), snapshot.Size())
}

// print prints the state in a snapshot. size is zero if it is unknown.
func (c *showCommand) print(out *printer, snapshot io.Reader, size int64) error {
	meter := out.startMeter("reading the state")
	defer meter.stop()
	snapshot = meter.count(snapshot, size)
	if err := session.SkipHeader(snapshot); err != nil {
		return err
	}
	if c.Raw {
		return codec.ShowRaw(out.w, snapshot)
	}
	switch err := codec.Show(out.w, snapshot); {
	case errors.Is(err, codec.ErrMessage):
		return fmt.Errorf("cannot show the state: %w; --raw prints its bytes, for protoc --decode",
			err)
	case errors.Is(err, codec.ErrForeign):
		return fmt.Errorf("cannot show the state: %w; it is protobuf, or comes from a Codec or a "+
			"state machine of the program; --raw prints its bytes", err)
	case err != nil:
		return err
	}
	out.line("")
	return nil
}
