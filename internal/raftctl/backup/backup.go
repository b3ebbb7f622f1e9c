package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/platform/synced"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/download"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
	"example.com/raftactor/raftpb"
)

// Create is the command "backup".
type Create struct {
	dial.Connection        `embed:""`
	dial.ObservedSelection `embed:""`

	File string `arg:"" help:"New file, - for the standard output, or --all's directory."`
	JSON bool   `help:"Print the member and the index as JSON, unless the file is -."`
	Keep *int   `placeholder:"N" help:"With --all: add to the directory, and keep N backups."`

	Except []string `placeholder:"G" help:"With --all: omit these groups."`
}

// Help returns the long help of the command.
func (*Create) Help() string {
	return "The command copies the state of the first member in --at, or with --all the state of " +
		"each leader. It falls back to another member if that one is not ready, is slow or lacks " +
		"disk space. The backup is compressed if the member's snapshots are. Otherwise you may " +
		"compress it with gzip.\n\n" +
		"If --all cannot copy a group, it fails, and leaves the other backups in " +
		"DIR.incomplete-NUMBER. It also fails if an advertised address leads to a process with " +
		"only other groups. If that process belongs to the cluster, add it to --at.\n\n" +
		"--all also fails if a process knows a group that is open in too few processes, unless " +
		"--except has it. The backup then names that group, and counts as complete.\n\n" +
		"--keep deletes older backups only after a complete one. It counts only complete backups " +
		"that are not dated in the future. It deletes the last backup of a group only if that " +
		"group was deleted, and not if it is closed or unreachable, or was replaced by a " +
		"restore, a recovery or a new bootstrap. Each run names the backups that stay."
}

// Validate checks the flags. The parser calls it.
func (c *Create) Validate() error {
	c.Except = resources.SplitList(c.Except...)
	switch {
	case len(c.Except) > 0 && !c.All:
		return errors.New("--except needs --all")
	case c.Keep == nil:
	case !c.All || c.File == "-":
		return errors.New("--keep needs --all and a directory")
	case *c.Keep < 1:
		return fmt.Errorf("--keep is %d, want at least 1", *c.Keep)
	}
	return c.Connection.Validate()
}

// Run makes the backup. The end of ctx interrupts it, as a signal does.
func (c *Create) Run(ctx context.Context, out *print.Printer) error {
	return c.Connect(func(p *dial.Processes) (err error) {
		if c.All {
			p.Scope = raftpb.ListGroups_STORED
		} else if c.Group == "" {
			if c.Group, err = p.OnlyGroup(); err != nil {
				return err
			}
			p.WarnOfUnlisted(out)
		}
		// An ambiguous name is only a warning, because a backup harms neither group. With --keep it
		// is an error, because the rotation would delete the backups of the other group.
		err = p.CheckUnambiguous(c.Group) // with --all, c.Group is "", which checks every group
		if two, ok := errors.AsType[*dial.AmbiguityError](err); ok && c.Keep == nil {
			out.Note("warning: %s: check with raftctl status that the backup is of the right one",
				two.Fact())
		} else if err != nil {
			return err
		}
		switch {
		case c.Keep != nil:
			return explainFullRotation(p, c.File, c.backUpAndRotate(ctx, out, p))
		case c.All:
			name := filepath.Clean(c.File)
			return explainFullVolume(filepath.Dir(name), c.backUpAll(ctx, out, p, name))
		case c.File == "-":
			return explainFullVolume("the standard output", c.backUpOne(ctx, out, p))
		}
		return explainFullVolume(filepath.Dir(c.File), c.backUpOne(ctx, out, p))
	})
}

// backUpOne copies the state of one of the members in --at.
func (c *Create) backUpOne(ctx context.Context, out *print.Printer, p *dial.Processes) error {
	client, release := p.Client(c.Group, p.At)
	defer release()
	sources, err := download.AwaitSources(client)
	if err != nil {
		return err
	}
	source, err := group.TryBackup(sources,
		func(s group.BackupSource) error { return c.backUpFrom(ctx, out, client, s) },
		func(_ group.BackupSource, err error) { out.Note("%v; asking the other addresses", err) })
	if err == nil {
		g, _ := groupOf(p, c.Group, source.Member.Address) // on an error, check only the source
		made := download.Copy{Name: c.Group, Source: source.Status, Statuses: g}
		download.WarnOfDoubts(out, "a backup", made)
	}
	return err
}

// groupOf returns the statuses of the group whose member runs at address. It also asks all
// addresses in --at.
func groupOf(p *dial.Processes, name, address string) (*verdict.Group, error) {
	client, release := p.Client(name, append([]string{address}, p.At...))
	defer release()
	return client.Statuses(client.Ctx)
}

// backUpFrom writes the backup of one member.
func (c *Create) backUpFrom(
	ctx context.Context, out *print.Printer, client *dial.GroupClient, s group.BackupSource,
) error {
	if c.File == "-" {
		_, err := writeBackup(ctx, client, s.Member, download.NewSnapshot, out.Out)
		return err
	}
	ctx, stop := untilSignal(ctx)
	defer stop()
	index, _, err := writeBackupFile(ctx, client, s.Member, download.NewSnapshot, c.File)
	if err != nil {
		return err
	}
	if c.JSON {
		out.Line(print.SnapshotJSON, s.Status.Id, index)
	} else {
		out.Line("%s has all commands up to index %d", c.File, index)
	}
	return nil
}

// writeBackup writes a member's backup, and returns its index.
func writeBackup(
	ctx context.Context, c *dial.GroupClient, member *actor.PID, begun raft.Index, w io.Writer,
) (index raft.Index, err error) {
	err = download.ReadSnapshot(ctx, c, member, begun, download.AsStored,
		func(meta node.SnapshotMeta, state io.Reader) error {
			index = meta.Index
			return persist.WriteBackup(w, c.Group, meta, state)
		})
	return index, err
}

// writeBackupFile is writeBackup into a new file. It also returns the file's SHA-256, in
// hexadecimal.
func writeBackupFile(
	ctx context.Context, c *dial.GroupClient, member *actor.PID, begun raft.Index, name string,
) (index raft.Index, checksum string, err error) {
	sum := sha256.New()
	err = createFile(ctx, name, func(ctx context.Context, w io.Writer) (err error) {
		index, err = writeBackup(ctx, c, member, begun, io.MultiWriter(w, sum))
		return err
	})
	return index, hex.EncodeToString(sum.Sum(nil)), err
}

// untilSignal returns a context that a signal ends, so that the command can remove its files.
func untilSignal(parent context.Context) (context.Context, context.CancelFunc) {
	return signal.NotifyContext(parent, os.Interrupt, syscall.SIGTERM)
}

// createFile makes a new backup, which gets its name only when it is durable and verified.
func createFile(
	ctx context.Context, name string, write func(context.Context, io.Writer) error,
) error {
	checkNew := func() error {
		if _, err := os.Lstat(name); err == nil {
			return fmt.Errorf("%s exists: choose a new file, or - to write to a pipe", name)
		}
		return nil
	}
	if err := checkNew(); err != nil {
		return err
	}
	verify := func(temporary string) error {
		if err := checkNew(); err != nil {
			return err
		}
		written, err := persist.OpenBackup(temporary)
		if err == nil {
			written.Close()
		}
		return err
	}
	options := synced.Options{TempPattern: filepath.Base(name) + ".*.tmp", Check: verify}
	isCreated := false
	err := synced.Replace(name, options, func(w io.Writer) error {
		isCreated = true
		return write(ctx, w)
	})
	if !isCreated {
		return explainMissingParent(name, err)
	}
	return err
}

// explainMissingParent returns a clearer error if the directory of name does not exist. The
// original error names only a temporary file.
func explainMissingParent(name string, err error) error {
	if !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return fmt.Errorf("writing %s: %s does not exist: create that directory first", name,
		filepath.Dir(name))
}
