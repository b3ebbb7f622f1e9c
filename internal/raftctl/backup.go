package raftctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/verdict"
	"example.com/raftactor/persist"
)

type backupCommand struct {
	connection `embed:""`
	selection  `embed:""`
	File       string `arg:"" help:"New file, - for the standard output, or --all's directory."`
	JSON       bool   `help:"Print the member and the index as JSON, unless the file is -."`
}

func (c *backupCommand) Run(out *printer) error {
	if c.All {
		return c.connect(func(p *processes) error { return c.backUpAll(out, p) })
	}
	return c.connect(func(p *processes) error { return c.backUpOne(out, p) })
}

// backUpOne asks the members in --at in turn, because a status does not show all that keeps a
// member from making a backup.
func (c *backupCommand) backUpOne(out *printer, p *processes) error {
	for at := p.At; ; {
		client, release := p.client(c.Group, at)
		member, status, err := client.backupSource()
		if err == nil {
			err = c.backUpFrom(out, client, member, status.Id)
		}
		release()
		if err == nil {
			g, _ := p.groupOf(c.Group, member.Address) // the status of the source is enough
			warnOfDoubts(out, copied{name: c.Group, source: status, group: g})
		}
		if !errors.As(err, new(unservedError)) {
			return err
		}
		at = slices.DeleteFunc(slices.Clone(at), func(a string) bool { return a == member.Address })
		if len(at) == 0 {
			return err
		}
		out.note("%v; asking the other addresses", err)
	}
}

// groupOf returns the statuses of the group with a member at an address, and of all others in --at.
func (p *processes) groupOf(name, address string) (*verdict.Group, error) {
	client, release := p.client(name, append([]string{address}, p.At...))
	defer release()
	return client.statuses(client.ctx)
}

// backUpFrom writes the backup of one member.
func (c *backupCommand) backUpFrom(
	out *printer, client *groupClient, member *actor.PID, id uint64,
) error {
	var index raft.Index
	write := func(ctx context.Context, w io.Writer) (err error) {
		index, err = client.backUp(ctx, member, w)
		return err
	}
	if c.File == "-" {
		return write(context.Background(), out.w)
	}
	ctx, stop := untilSignal()
	defer stop()
	if err := createFile(ctx, c.File, write); err != nil {
		return err
	}
	if c.JSON {
		out.line(snapshotJSON, id, index)
	} else {
		out.line("%s has all commands up to index %d", c.File, index)
	}
	return nil
}

// backupSource returns the first member in --at that can make a backup. It waits for an election.
func (c *groupClient) backupSource() (*actor.PID, *raft.Status, error) {
	member, status, err := c.first(verdict.CheckBackup)
	for isElecting := true; err != nil && isElecting; {
		g, failed := c.statuses(c.ctx)
		if failed != nil {
			break
		}
		if isElecting = g.IsElecting(); isElecting {
			time.Sleep(waitPause)
		}
		// The end of the timeout is a worse cause than the last one.
		if m, s, next := c.first(verdict.CheckBackup); next == nil || c.ctx.Err() == nil {
			member, status, err = m, s, next
		}
	}
	return member, status, err
}

var errSentNothing = errors.New("has sent nothing")

// An unservedError is the reason why a member has not begun a backup. Nothing was written, and
// another member may do better.
type unservedError struct{ error }

func (e unservedError) Unwrap() error { return e.error }

// backUp writes a member's backup, and returns its index. A backup may take long, so the timeout
// applies to each wait for the member.
func (c *groupClient) backUp(
	parent context.Context, member *actor.PID, w io.Writer,
) (raft.Index, error) {
	ctx, cancel := context.WithCancelCause(parent)
	defer cancel(nil)
	silence := time.AfterFunc(c.Timeout, func() {
		cancel(fmt.Errorf("backing up: %s %w for %v: raise --timeout, or ask another member",
			member.Address, errSentNothing, c.Timeout))
	})
	meta, state, err := c.OpenSnapshot(ctx, member)
	silence.Stop()
	if err != nil && parent.Err() == nil && !errors.Is(err, raft.ErrDenied) {
		return 0, unservedError{cmp.Or(context.Cause(ctx), err)}
	}
	if err == nil {
		err = persist.WriteBackup(w, c.group, meta, timedReader{state, silence, c.Timeout})
	}
	if err != nil {
		return 0, cmp.Or(context.Cause(ctx), err)
	}
	return meta.Index, nil
}

// A timedReader runs a timer during each read.
type timedReader struct {
	from    io.Reader
	timer   *time.Timer
	timeout time.Duration
}

func (r timedReader) Read(b []byte) (int, error) {
	r.timer.Reset(r.timeout)
	defer r.timer.Stop()
	return r.from.Read(b)
}

// untilSignal returns a context that a signal ends, so that the command can remove its files.
func untilSignal() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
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
	file, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*.tmp")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	if err := errors.Join(write(ctx, file), file.Sync(), file.Close(), checkNew()); err != nil {
		return err
	}
	written, err := persist.OpenBackup(file.Name())
	if err != nil {
		return err
	}
	written.Close()
	return rename(file.Name(), name)
}

// rename renames a file or a directory durably.
func rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	if dir, err := os.Open(filepath.Dir(to)); err == nil {
		_, _ = dir.Sync(), dir.Close() // not every file system can sync a directory
	}
	return nil
}
