package raftctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"strings"

	"github.com/alecthomas/kong"
	"github.com/asynkron/protoactor-go/actor"
	"github.com/willabides/kongplete"

	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/printable"
	"example.com/raftactor/internal/raftctl/backup"
	"example.com/raftactor/internal/raftctl/certs"
	"example.com/raftactor/internal/raftctl/cmdline"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/grains"
	"example.com/raftactor/internal/raftctl/inspect"
	"example.com/raftactor/internal/raftctl/manage"
	"example.com/raftactor/internal/raftctl/offline"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/raftctl/status"
)

// commands are the commands of raftctl. The Run method of a command gets the [print.Printer] for
// its output. An error is printed, and ends the process with exitFailed.
type commands struct {
	Version kong.VersionFlag `help:"Show the version."`

	WAL struct {
		Ls     offline.List   `cmd:"" help:"List the segments, the members and the snapshots."`
		Dump   offline.Dump   `cmd:"" help:"List every record of the log."`
		Verify offline.Verify `cmd:"" help:"Read everything, and report corruption."`
		Repair offline.Repair `cmd:"" help:"Move corrupted files aside, so that the store opens."`

		SetAside offline.SetAside `cmd:"" help:"Move all files aside, so that the store is empty."`
		Clean    offline.Clean    `cmd:"" help:"Delete the former files, such as old-1."`
	} `cmd:"" name:"wal" help:"Inspect or repair the directory of a store."`
	Status  status.Show `cmd:"" help:"Show whether a running group works, and its members."`
	Members struct {
		List    status.Members       `cmd:"" help:"List the members."`
		Add     manage.AddMember     `cmd:"" help:"Add a member as a learner."`
		Promote manage.PromoteMember `cmd:"" help:"Promote a learner when it has caught up."`
		Remove  manage.RemoveMember  `cmd:"" help:"Remove a member."`
	} `cmd:"" help:"Change the members of a running group."`
	Groups struct {
		List   manage.List          `cmd:"" help:"List the groups of running processes."`
		Stored offline.StoredGroups `cmd:"" help:"List the groups in a directory."`
		Delete manage.Delete        `cmd:"" help:"Delete a group with its data."`
	} `cmd:"" help:"List groups, or delete one."`
	Process struct {
		Drain  manage.Drain  `cmd:"" help:"Transfer all its leaderships to other processes."`
		Resume manage.Resume `cmd:"" help:"Let it lead again after a drain."`

		Remove manage.RemoveProcess `cmd:"" help:"Remove its members from all groups."`
	} `cmd:"" help:"Operate on all groups of a process."`
	Grains struct {
		List   grains.List   `cmd:"" help:"List the grains of a kind."`
		Broken grains.Broken `cmd:"" help:"List the grains that hang or fail to start."`
		Show   grains.Show   `cmd:"" help:"Show a grain's state, reminders and messages."`

		Restart grains.ChangeGrain `cmd:"" help:"Start a hanging grain again from its state."`
		Delete  grains.ChangeGrain `cmd:"" help:"Delete a grain's state and reminders."`

		Messages grains.Messages `cmd:"" help:"List the messages that wait or fail."`

		Retry grains.ChangeMessage `cmd:"" help:"Run a failing or hanging message again now."`
		Skip  grains.ChangeMessage `cmd:"" help:"Drop a message, or one tick of a reminder."`
		Drop  grains.ChangeMessage `cmd:"" help:"Drop a message, or a reminder with all ticks."`
	} `cmd:"" help:"Inspect or repair durable grains."`
	Transfer manage.Transfer `cmd:"" help:"Transfer the leadership to a member."`
	Snapshot manage.Snapshot `cmd:"" help:"Make a member take a snapshot now."`
	Backup   backup.Create   `cmd:"" help:"Copy the state of a running group to a file."`
	Events   status.Events   `cmd:"" help:"Show the latest events of all members."`
	Show     inspect.Show    `cmd:"" help:"Print the state of a value as JSON."`
	Log      inspect.Log     `cmd:"" help:"Print the commands of a group, with their results."`
	Recover  offline.Recover `cmd:"" help:"Bootstrap a group again after the loss of a quorum."`
	Restore  backup.Restore  `cmd:"" help:"Bootstrap a group from a backup."`
	Certs    certs.Create    `cmd:"" help:"Create or renew certificates, and their CA."`

	Verify backup.Verify `cmd:"" help:"Read a backup, and report corruption."`

	Completion kongplete.InstallCompletions `cmd:"" help:"Show how to complete arguments."`
}

// Exit codes.
const (
	exitOK = iota
	exitFailed
	exitUsage
)

const description = `raftctl is for operators of raftactor.

Exit code: 0 success, 1 failure or corruption, 2 wrong usage.`

// Run runs a command line, and returns the exit code. A command that connects to processes calls
// newSystem for its actor system.
func Run(newSystem SystemFactory, args []string, stdout, stderr io.Writer) int {
	isHelp := false
	parser := kong.Must(&commands{}, kong.Name("raftctl"), kong.Description(description),
		kong.Vars{"version": version()}, kong.Help(printHelp),
		kong.Bind((func() *actor.ActorSystem)(newSystem)),
		kong.BindTo(context.Background(), (*context.Context)(nil)),
		kong.Writers(stdout, stderr), kong.Exit(func(int) { isHelp = true }))
	cmdline.ReadVariablesAsMembersDo(parser)
	kongplete.Complete(parser)
	command, err := parser.Parse(withLongFlags(args))
	if isHelp {
		return exitOK
	}
	if wrong := (*kong.ParseError)(nil); errors.As(err, &wrong) {
		parser.Stdout = stderr
		explainUsage(stderr, wrong)
		return exitUsage
	}
	out := &print.Printer{Out: stdout, Notes: stderr}
	err = command.Run(out)
	if failed := out.Flush(); failed != nil {
		err = fmt.Errorf("writing the output: %w", failed)
	}
	if err != nil && !errors.Is(err, print.ErrReported) {
		out.Note("%v", err)
	}
	switch {
	case errors.Is(err, dial.ErrMissingGroup):
		return exitUsage
	case err != nil:
		return exitFailed
	}
	return exitOK
}

// printHelp leaves flags that exclude each other out of the usage line. kong would list them all as
// required, as in "--group=G --all". Changing kong's model for that is safe, because no command
// runs after its help was printed.
func printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	_ = kong.Visit(ctx.Model, func(part kong.Visitable, next kong.Next) error { // never fails
		if flag, ok := part.(*kong.Flag); ok && len(flag.Xor) > 0 {
			flag.Required = false
		}
		return next(nil)
	})
	return kong.DefaultHelpPrinter(options, ctx)
}

// explainUsage prints one line for a wrong command, flag or argument. Only if the command is
// missing does it first list the commands, because that list is longer than a terminal.
func explainUsage(w io.Writer, wrong *kong.ParseError) {
	reason := printable.Text(wrong.Error())
	command := cmp.Or(wrong.Context.Selected(), wrong.Context.Model.Node)
	switch hasWrongWord := wrong.Context.Error != nil; {
	case !hasWrongWord && !command.Leaf():
		_ = wrong.Context.PrintUsage(false)
		fmt.Fprintf(w, "\nraftctl: %s\n", reason)
	case strings.HasSuffix(reason, "?"):
		fmt.Fprintf(w, "raftctl: %s See %s --help\n", reason, command.FullPath())
	default:
		fmt.Fprintf(w, "raftctl: %s; see %s --help\n", reason, command.FullPath())
	}
}

// version returns the release, and the versions of the module and of Go.
func version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "raftctl " + raftstatus.Release
	}
	return fmt.Sprintf("raftctl %s %s %s", raftstatus.Release, info.Main.Version, info.GoVersion)
}

// withLongFlags replaces -flag by --flag, so that both work, as in other Go programs.
func withLongFlags(args []string) []string {
	long := make([]string, len(args))
	for i, arg := range args {
		if arg == "--" { // the rest are arguments, such as the identity -42
			copy(long[i:], args[i:])
			break
		}
		if len(arg) > 2 && arg[0] == '-' && !strings.HasPrefix(arg, "--") {
			arg = "-" + arg
		}
		long[i] = arg
	}
	return long
}
