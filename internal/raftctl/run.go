package raftctl

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
	"github.com/willabides/kongplete"

	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/printable"
)

// commands are the commands of raftctl. The Run method of a command gets the [printer] for its
// output. An error is printed, and ends the process with exitFailed.
type commands struct {
	Version kong.VersionFlag `help:"Show the version."`

	WAL struct {
		Ls     listCommand   `cmd:"" help:"List the segments, the members and the snapshots."`
		Dump   dumpCommand   `cmd:"" help:"List every record of the log."`
		Verify verifyCommand `cmd:"" help:"Read everything, and report corruption."`
		Repair repairCommand `cmd:"" help:"Move corrupted files aside, so that the store opens."`

		SetAside setAsideCommand `cmd:"" help:"Move all files aside, so that the store is empty."`
		Clean    cleanCommand    `cmd:"" help:"Delete the former files, such as old-1."`
	} `cmd:"" name:"wal" help:"Inspect or repair the directory of a store."`
	Status  statusCommand `cmd:"" help:"Show whether a running group works, and its members."`
	Members struct {
		List    membersCommand `cmd:"" help:"List the members."`
		Add     addCommand     `cmd:"" help:"Add a member as a learner."`
		Promote promoteCommand `cmd:"" help:"Promote a learner when it has caught up."`
		Remove  removeCommand  `cmd:"" help:"Remove a member."`
	} `cmd:"" help:"Change the members of a running group."`
	Groups struct {
		List   listGroupsCommand   `cmd:"" help:"List the groups of running processes."`
		Stored storedGroupsCommand `cmd:"" help:"List the groups in a directory."`
		Delete deleteCommand       `cmd:"" help:"Delete a group with its data."`
	} `cmd:"" help:"List groups, or delete one."`
	Process struct {
		Drain  drainCommand         `cmd:"" help:"Transfer all its leaderships to other processes."`
		Resume resumeCommand        `cmd:"" help:"Let it lead again after a drain."`
		Remove removeProcessCommand `cmd:"" help:"Remove its members from all groups."`
	} `cmd:"" help:"Operate on all groups of a process."`
	Grains struct {
		List     listGrainsCommand   `cmd:"" help:"List the grains of a kind."`
		Broken   brokenGrainsCommand `cmd:"" help:"List the grains that hang or fail to start."`
		Show     showGrainCommand    `cmd:"" help:"Show a grain's state, reminders and messages."`
		Restart  grainCommand        `cmd:"" help:"Start a hanging grain again from its state."`
		Delete   grainCommand        `cmd:"" help:"Delete a grain's state and reminders."`
		Messages listMessagesCommand `cmd:"" help:"List the messages that wait or fail."`
		Retry    messageCommand      `cmd:"" help:"Run a failing or hanging message again now."`
		Skip     messageCommand      `cmd:"" help:"Drop a message, or one tick of a reminder."`
		Drop     messageCommand      `cmd:"" help:"Drop a message, or a reminder with all ticks."`
	} `cmd:"" help:"Inspect or repair durable grains."`
	Transfer transferCommand `cmd:"" help:"Transfer the leadership to a member."`
	Snapshot snapshotCommand `cmd:"" help:"Make a member take a snapshot now."`
	Backup   backupCommand   `cmd:"" help:"Copy the state of a running group to a file."`
	Events   eventsCommand   `cmd:"" help:"Show the latest events of all members."`
	Show     showCommand     `cmd:"" help:"Print the state of a value as JSON."`
	Log      logCommand      `cmd:"" help:"Print the commands of a group, with their results."`
	Recover  recoverCommand  `cmd:"" help:"Bootstrap a group again after the loss of a quorum."`
	Restore  restoreCommand  `cmd:"" help:"Bootstrap a group from a backup."`
	Certs    certsCommand    `cmd:"" help:"Create or renew certificates, and their CA."`

	Verify verifyBackupCommand `cmd:"" help:"Read a backup, and report corruption."`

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

// errReported ends a command whose output already has the reason.
var errReported = errors.New("reported")

// Run runs a command line, and returns the exit code. A command that connects to processes calls
// newSystem for its actor system.
func Run(newSystem SystemFactory, args []string, stdout, stderr io.Writer) int {
	isHelp := false
	parser := kong.Must(&commands{}, kong.Name("raftctl"), kong.Description(description),
		kong.Vars{"version": version()}, kong.Bind(newSystem), kong.Help(printHelp),
		kong.Writers(stdout, stderr), kong.Exit(func(int) { isHelp = true }))
	readVariablesAsMembersDo(parser)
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
	out := &printer{w: stdout, notes: stderr}
	err = command.Run(out)
	if failed := out.flush(); failed != nil {
		err = fmt.Errorf("writing the output: %w", failed)
	}
	if err != nil && !errors.Is(err, errReported) {
		out.note("%v", err)
	}
	switch {
	case errors.Is(err, errMissingGroup):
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

// hasFlag reports whether the command line sets a flag, and not its default or a variable.
func hasFlag(line *kong.Context, name string) bool {
	return slices.ContainsFunc(line.Path, func(p *kong.Path) bool {
		return p.Flag != nil && p.Flag.Name == name
	})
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
