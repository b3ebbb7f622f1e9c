package main

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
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

// quiet is the logger of the client's actor system: errors are printed once, by the command.
func quiet(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
