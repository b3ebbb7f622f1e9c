package inspect

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"github.com/alecthomas/kong"

	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/download"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/node"
)

// Log is the command "log".
type Log struct {
	dataSource `embed:""`

	From   node.Index `placeholder:"INDEX" help:"First index. Default: the oldest available one."`
	To     node.Index `placeholder:"INDEX" help:"Last index. Default: the newest one."`
	Follow bool       `short:"f" help:"Wait for further commands."`
	JSON   bool       `help:"Print the commands as JSON, a line each."`
}

// Help implements [kong.HelpProvider].
func (*Log) Help() string {
	return "Each line has a command's index, its time in UTC, the command, and after => its " +
		"result or its error. Only the history of a value has results. Indices without a line " +
		"are entries that are not applied to the state, such as elections and repeated commands." +
		"\n\nThe command fails if a part of the range after --from is gone. Without --from, it " +
		"prints all commands that are left, and names the gaps."
}

// Validate checks the arguments. The parser calls it.
func (c *Log) Validate(line *kong.Context) error {
	switch {
	case c.To != 0 && c.To < c.From:
		return fmt.Errorf("--to is %d, want at least --from, which is %d", c.To, c.From)
	case c.Follow && c.Path != "":
		return errors.New("--follow needs running members: use --at instead of a path")
	}
	return c.check(line)
}

// A commandSource provides the commands of a group.
type commandSource interface {
	// read calls visit for the commands with the indices first to last, until visit fails. At a
	// gap, it returns a *goneError. Each call begins after the commands of the earlier ones.
	read(first, last node.Index, visit func(loggedCommand) error) error
}

// A goneError reports that the commands from the index first until before next are gone.
type goneError struct{ first, next node.Index }

func (e *goneError) Error() string {
	return fmt.Sprintf("any commands at the indices %d to %d are gone: the oldest available index "+
		"after them is %d", e.first, e.next-1, e.next)
}

// Run executes the command. The parser calls it.
func (c *Log) Run(out *print.Printer) error {
	switch {
	case c.Path == "":
		return c.running().Use(func(client *dial.GroupClient) error {
			return c.logRunning(out, client)
		})
	case c.isStore():
		return c.logStored(out)
	}
	backup, err := c.openBackup()
	if err != nil {
		return err
	}
	defer backup.Close()
	return fmt.Errorf("%s is a backup, which has no commands, but only the state up to index %d: "+
		"print that with raftctl show, or name a member's directory or --at", c.Path,
		backup.Meta.Index)
}

func (c *Log) logStored(out *print.Printer) error {
	m, err := c.storedMember()
	if err != nil {
		return err
	}
	commands, err := newStoredCommands(m)
	if err != nil {
		return err
	}
	l := c.newListing(out, commands)
	l.elsewhere = "another member may have them"
	if err := l.printUpTo(cmp.Or(c.To, math.MaxUint64)); err != nil {
		return err
	}
	return l.finish(m.Last)
}

func (c *Log) logRunning(out *print.Printer, client *dial.GroupClient) error {
	commands, err := newRunningCommands(client)
	if err != nil {
		return err
	}
	commands.warn(out)
	l, newest := c.newListing(out, commands), commands.newest()
	last := cmp.Or(c.To, math.MaxUint64)
	if err := l.printUpTo(min(last, newest)); err != nil {
		return err
	}
	if c.Follow {
		return l.follow(commands, last)
	}
	return l.finish(newest)
}

// A listing prints the commands of one run of log.
type listing struct {
	*Log
	out    *print.Printer
	source commandSource
	// elsewhere is a clause about where missing commands may be, or "".
	elsewhere string

	// first and next are the first index of the listing, and the first one that it has not handled.
	first, next node.Index
	isFollowing bool
	line        []byte

	printed, withoutResult, unconfirmed int
}

func (c *Log) newListing(out *print.Printer, source commandSource) *listing {
	first := max(c.From, 1)
	return &listing{Log: c, out: out, source: source, first: first, next: first}
}

// printUpTo prints the commands up to an index. It skips a gap only if the operator has not named
// the start, and the gap leaves a part of the range.
func (l *listing) printUpTo(last node.Index) error {
	for l.next <= last {
		err := l.source.read(l.next, last, l.print)
		gone, isGone := errors.AsType[*goneError](err)
		switch {
		case err == nil:
			l.next = max(l.next, min(last, math.MaxUint64-1)+1)
			return l.out.Flush()
		case !isGone:
			return err
		case l.From != 0 || l.To != 0 && gone.next > l.To && l.printed == 0:
			if l.elsewhere != "" {
				err = fmt.Errorf("%w; %s", err, l.elsewhere)
			}
			return err
		case l.printed == 0 && !l.isFollowing:
			l.first = gone.next
		default:
			_ = l.out.Flush() // the next command reports a failure
			l.out.Note("%v", err)
		}
		l.next = gone.next
	}
	return l.out.Flush()
}

func (l *listing) print(c loggedCommand) error {
	if l.JSON {
		l.line = c.appendJSON(l.line[:0])
	} else {
		l.line = c.appendText(l.line[:0])
	}
	l.out.EscapedLine(l.line)
	l.printed, l.next = l.printed+1, c.index+1
	if c.isUnconfirmed {
		l.unconfirmed++
	} else if c.result == nil {
		l.withoutResult++
	}
	if l.isFollowing {
		return l.out.Flush()
	}
	return l.out.Err()
}

// follow prints new commands up to an index. It outlasts any failure of the members.
func (l *listing) follow(commands *runningCommands, last node.Index) error {
	l.isFollowing = true
	for hadReply := true; ; {
		if err := l.printUpTo(last); !errors.Is(err, download.ErrSentNothing) {
			return err
		}
		err := commands.refresh()
		if err != nil && hadReply {
			l.out.Note("no member replies; waiting")
		}
		hadReply = err == nil
	}
}

// finish explains what the output lacks. newest is the last index of the log.
func (l *listing) finish(newest node.Index) error {
	switch {
	case l.printed == 0 && l.From > newest+1:
		return fmt.Errorf("--from is %d, but the log ends at index %d", l.From, newest)
	case l.printed == 0:
		l.out.Note("no command is in the range from index %d; the log ends at index %d", l.first,
			newest)
	}
	if l.From == 0 && l.first > 1 {
		l.out.Note("any commands before index %d are gone", l.first)
	}
	if l.withoutResult > 0 {
		l.out.Note("no history has the result of %s", print.Count(l.withoutResult, "command"))
	}
	if l.unconfirmed > 0 {
		l.out.Note("the member has not recorded whether the group has committed the last %s",
			print.Count(l.unconfirmed, "command"))
	}
	return nil
}
