package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/verdict"
	"example.com/raftactor/persist"
	raftremote "example.com/raftactor/remote"
)

// A connection is how a command reaches a running group.
type connection struct {
	At       []string      `required:"" placeholder:"HOST:PORT" help:"Addresses of any members."`
	Group    string        `required:"" placeholder:"G" help:"Name of the group."`
	TLS      string        `placeholder:"FILE" env:"RAFTACTOR_TLS" help:"Certificate."`
	Insecure bool          `env:"RAFTACTOR_INSECURE" help:"The members use no TLS."`
	Timeout  time.Duration `default:"10s" help:"Longest time to wait."`
}

// A groupClient is a client of a running group.
type groupClient struct {
	*raft.Client
	connection
	ctx context.Context // ends after the timeout
	// status is Client.Status, except in tests.
	status func(context.Context, *actor.PID) (*raft.Status, error)
}

// Validate checks the flags. The parser calls it.
func (c connection) Validate() error {
	if len(c.At) > 0 && c.Insecure == (c.TLS != "") {
		return errors.New("use either --tls with a certificate, such as certs/db1, or --insecure")
	}
	return nil
}

// use calls a function with a client of the group.
func (c connection) use(do func(*groupClient) error) (err error) {
	if len(c.At) == 0 {
		return errors.New("--at needs an address")
	}
	cfg := raftremote.Config{Insecure: c.Insecure, Logger: hclog.NewNullLogger()}
	if name := strings.TrimSuffix(c.TLS, ".crt"); name != "" {
		authorities := filepath.Join(filepath.Dir(name), "ca.crt")
		if cfg.TLS, err = raftremote.LoadTLS(name+".crt", name+".key", authorities); err != nil {
			return err
		}
	}
	system := actor.NewActorSystem(actor.WithLoggerFactory(quiet))
	remote, err := raftremote.Start(system, cfg)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.Timeout)
	defer cancel()
	defer func() { _ = remote.Stop(ctx) }() // a long backup succeeds, although ctx has ended
	var members []*actor.PID
	for _, address := range c.At {
		members = append(members, c.member(address, 0))
	}
	client := raft.NewClient(system, members...)
	defer client.Close()
	return do(&groupClient{client, c, ctx, client.Status})
}

// member returns the raft actor of a member. The id 0 is any member at the address.
func (c connection) member(address string, id uint64) *actor.PID {
	return actor.NewPID(address, raft.Name(c.Group, raft.ID(id)))
}

// first returns the first member in --at that replies, and its status.
func (c *groupClient) first() (*actor.PID, *raft.Status, error) {
	var failures []error
	for _, address := range c.At {
		s, err := c.ask(c.member(address, 0), c.Timeout/time.Duration(len(c.At)))
		if err == nil {
			return c.member(address, s.Id), s, nil
		}
		failures = append(failures, err)
	}
	return nil, nil, errors.Join(failures...)
}

// ask requests a status with a timeout of its own, so that a frozen member fails alone.
func (c *groupClient) ask(member *actor.PID, timeout time.Duration) (*raft.Status, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return c.status(ctx, member)
}

type addCommand struct {
	connection `embed:""`
	ID         uint64 `arg:"" help:"Number of the new member."`
	Address    string `arg:"" help:"Its address, as HOST:PORT."`
}

func (c *addCommand) Run(*printer) error {
	return c.use(func(client *groupClient) error {
		return client.AddMember(client.ctx, raft.ID(c.ID), c.Address)
	})
}

type promoteCommand struct {
	connection `embed:""`
	ID         uint64 `arg:"" help:"Number of the member."`
}

func (c *promoteCommand) Run(*printer) error {
	return c.use(func(client *groupClient) error {
		return client.Promote(client.ctx, raft.ID(c.ID))
	})
}

type removeCommand struct {
	connection `embed:""`
	ID         uint64 `arg:"" help:"Number of the member."`
	Force      bool   `help:"Also if the group then waits for voters to start."`
}

func (c *removeCommand) Run(*printer) error {
	return c.use(func(client *groupClient) error {
		if c.Force {
			return client.ForceRemoveMember(client.ctx, raft.ID(c.ID))
		}
		return client.RemoveMember(client.ctx, raft.ID(c.ID))
	})
}

type transferCommand struct {
	connection `embed:""`
	ID         uint64 `arg:"" help:"Number of the next leader."`
}

func (c *transferCommand) Run(*printer) error {
	return c.use(func(client *groupClient) error {
		return client.TransferLeadership(client.ctx, raft.ID(c.ID))
	})
}

type snapshotCommand struct {
	connection `embed:""`
	JSON       bool `help:"Print the member and the index as JSON."`
}

// snapshotJSON is the result of a snapshot or a backup, for scripts.
const snapshotJSON = `{"member":%d,"index":%d}`

func (c *snapshotCommand) Run(out *printer) error {
	return c.use(func(client *groupClient) error {
		member, status, err := client.first()
		if err != nil {
			return err
		}
		index, err := client.TakeSnapshot(client.ctx, member)
		switch {
		case err != nil:
		case c.JSON:
			out.line(snapshotJSON, status.Id, index)
		default:
			out.line("member %d has a snapshot of all commands up to index %d", status.Id, index)
		}
		return err
	})
}

type backupCommand struct {
	connection `embed:""`
	File       string `arg:"" help:"New file for the backup, or - for the standard output."`
	JSON       bool   `help:"Print the member and the index as JSON, unless the file is -."`
}

func (c *backupCommand) Run(out *printer) error {
	return c.use(func(client *groupClient) error {
		member, status, err := client.first()
		if err != nil {
			return err
		}
		if err := verdict.CheckBackup(status); err != nil {
			return err
		}
		var index raft.Index
		write := func(ctx context.Context, w io.Writer) error { // without timeout: it may take long
			meta, state, err := client.OpenSnapshot(ctx, member)
			if err != nil {
				return err
			}
			index = meta.Index
			return persist.WriteBackup(w, c.Group, meta, state)
		}
		if c.File == "-" {
			return write(context.Background(), out.w)
		}
		switch err = createFile(c.File, write); {
		case err != nil:
		case c.JSON:
			out.line(snapshotJSON, status.Id, index)
		default:
			out.line("%s has all commands up to index %d", c.File, index)
		}
		return err
	})
}

// createFile makes a new file, which gets its name only when it is complete and durable. A signal
// ends the context of write.
func createFile(name string, write func(context.Context, io.Writer) error) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	checkNew := func() error {
		if _, err := os.Lstat(name); err == nil {
			return fmt.Errorf("%s exists: choose a new file", name)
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
	if err := os.Rename(file.Name(), name); err != nil {
		return err
	}
	if dir, err := os.Open(filepath.Dir(name)); err == nil {
		_, _ = dir.Sync(), dir.Close() // not every file system can sync a directory
	}
	return nil
}

// quiet is the logger of the client's actor system: errors are printed once, by the command.
func quiet(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
