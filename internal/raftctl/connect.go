package raftctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/internal/wire/rafterr"
	raftremote "example.com/raftactor/remote"
)

// A connection contains the flags with which a command reaches running processes.
type connection struct {
	At []string `required:"" placeholder:"HOST:PORT" env:"RAFTCTL_AT" help:"Member addresses."`

	Timeout     time.Duration `default:"10s" help:"Longest time to wait."`
	credentials `embed:""`

	newSystem SystemFactory
}

// credentials are the flags for TLS, with which a command authenticates to the processes.
type credentials struct {
	TLS      string `placeholder:"FILE" env:"RAFTACTOR_TLS" help:"Certificate and key: certs/db1."`
	Insecure bool   `env:"RAFTACTOR_INSECURE" help:"Connect without TLS."`

	TLSCert string `placeholder:"FILE" env:"RAFTACTOR_TLS_CERT" help:"Certificate file."`
	TLSKey  string `placeholder:"FILE" env:"RAFTACTOR_TLS_KEY" help:"Private key file."`
	TLSCA   string `name:"tls-ca" placeholder:"FILE" env:"RAFTACTOR_TLS_CA" help:"CA file."`

	TLSMembers string `placeholder:"NAMES" env:"RAFTACTOR_TLS_MEMBERS" help:"Member name patterns."`
	TLSClients string `placeholder:"NAMES" env:"RAFTACTOR_TLS_CLIENTS" help:"Client name patterns."`
	TLSCluster string `placeholder:"NAME" env:"RAFTACTOR_TLS_CLUSTER" help:"Cluster name in URIs."`
}

// A SystemFactory returns a new actor system.
type SystemFactory func() *actor.ActorSystem

// NewSystem is the factory for real use, as opposed to a simulation.
func NewSystem() *actor.ActorSystem { return actor.NewActorSystem(actor.WithLoggerFactory(quiet)) }

// AfterApply stores the factory that was passed to [Run]. The parser calls it.
func (c *connection) AfterApply(newSystem SystemFactory) error {
	c.newSystem = newSystem
	return nil
}

// oneGroup has the flags of a command for one running group.
type oneGroup struct {
	connection `embed:""`
	Group      string `required:"" placeholder:"G" help:"Name of the group."`
}

// A selection has the flags of a command for one group or for all.
type selection struct {
	Group string `required:"" xor:"groups" placeholder:"G" help:"Name of the group, unless --all."`
	All   bool   `required:"" xor:"groups" help:"All open groups, instead of --group."`
}

func (c credentials) tls() resources.TLS {
	return resources.TLS{
		Name: c.TLS, Cert: c.TLSCert, Key: c.TLSKey, CA: c.TLSCA, Members: c.TLSMembers,
		Clients: c.TLSClients, Cluster: c.TLSCluster,
	}
}

// A groupClient is a client of a running group.
type groupClient struct {
	*raft.Client
	connection
	system *actor.ActorSystem
	group  string
	ctx    context.Context // ends after the timeout
	routes *group.Routes
	// status calls Client.Status, and records the member's address in routes.
	status func(context.Context, *actor.PID) (*raft.Status, error)
}

// Validate checks the flags. The parser calls it.
func (c connection) Validate() error {
	if len(c.At) > 0 && c.Insecure == c.tls().IsSet() {
		return errors.New("use either --tls with a certificate, such as certs/db1, or --insecure")
	}
	return nil
}

// patience returns how long to wait for the other members once one has replied, so that a frozen
// member does not make the whole command time out.
func (c connection) patience() time.Duration { return min(c.Timeout/4, 5*time.Second) }

// connect calls a function with connections to the processes, which all groups share.
func (c connection) connect(do func(*processes) error) (err error) {
	c.At = resources.SplitList(c.At...)
	if len(c.At) == 0 {
		return errors.New("--at needs an address")
	}
	if c.Timeout <= 0 {
		return fmt.Errorf("--timeout is %v, want a time such as 30s", c.Timeout)
	}
	cfg := raftremote.Config{Insecure: c.Insecure, Logger: hclog.NewNullLogger()}
	if cfg.TLS, err = c.tls().Load(); err != nil {
		return err
	}
	system := c.newSystem()
	remote, err := raftremote.Start(system, cfg)
	if err != nil {
		return err
	}
	defer func() { // flush the last messages, such as the end of a backup, even after a timeout
		ctx, cancel := context.WithTimeout(context.Background(), min(c.Timeout, time.Second))
		defer cancel()
		_ = remote.Stop(ctx)
	}()
	return do(newProcesses(c, system))
}

// member returns the raft actor of a member. The id 0 is any member at the address.
func (c *groupClient) member(address string, id uint64) *actor.PID {
	return actor.NewPID(address, raft.Name(c.group, raft.ID(id)))
}

// survey returns a [group.Survey], which asks members for their status. It prefers the answers in
// the order of --at, and waits up to c.patience() for a preferred or slow member.
func (c *groupClient) survey() group.Survey {
	return group.Survey{
		Group: c.group, Ask: c.status, Patience: c.patience(), HeadStart: c.patience(),
	}
}

// first returns the first member in --at whose status passes a check, and that status.
func (c *groupClient) first(check func(*raft.Status) error) (*actor.PID, *raft.Status, error) {
	r, err := c.survey().First(c.ctx, group.MembersAt(c.group, c.At...), check)
	if err != nil {
		return nil, nil, err
	}
	return c.member(r.Member.Address, r.Status.Id), r.Status, nil
}

// statuses asks the members in --at for their status, and then all other members. It takes at most
// --timeout.
func (c *groupClient) statuses(ctx context.Context) (*verdict.Group, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	g, err := c.survey().All(ctx, nil, group.MembersAt(c.group, c.At...))
	if err == nil {
		return c.withMoved(ctx, g), nil
	}
	if rafterr.FailureOf(err) == nil {
		return nil, err
	}
	// The members in --at have failed, but the group may work without them. Their last status lists
	// the other members, so ask those.
	failed := group.Connect(c.system, group.Config{Name: c.group, Contacts: c.At})
	defer failed.Disconnect()
	limited, cancelLast := context.WithTimeout(ctx, c.patience())
	defer cancelLast()
	last, _ := failed.LastStatus(limited)
	var others []string
	for _, m := range last.GetMembers() {
		others = append(others, c.routes.To(m.Address))
	}
	survey := c.survey()
	survey.Ask = survey.Ask.InGroupOf(last)
	if g, _ := survey.All(ctx, nil, group.MembersAt(c.group, others...)); g != nil {
		return g, nil
	}
	return nil, err
}

// withMoved searches for the members that have not answered, in case members have swapped their
// addresses. It repeats the survey, and also asks each address at which the expected member no
// longer runs. It returns the result with more answers.
func (c *groupClient) withMoved(ctx context.Context, g *verdict.Group) *verdict.Group {
	if len(g.Errors) == 0 {
		return g
	}
	at := slices.Clone(c.At)
	for _, m := range g.Best.Members {
		isAbsent := errors.Is(g.Errors[m.Id], raft.ErrStopped) && !g.HasFailed(m.Id)
		hasMoved := cmp.Or(g.Answers[m.Id].GetAddress(), m.Address) != m.Address
		if (isAbsent || hasMoved) && m.Address != "" && !slices.Contains(at, m.Address) {
			at = append(at, m.Address)
		}
	}
	if len(at) == len(c.At) {
		return g
	}
	survey := c.survey()
	survey.Ask = func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		s, err := c.status(ctx, member)
		if g.IsOfAnotherGroup(s) && !slices.Contains(c.At, member.Address) {
			return nil, verdict.StrangerError{Address: member.Address}
		}
		return s, err
	}
	again, err := survey.All(ctx, g.Own, group.MembersAt(c.group, at...))
	if err != nil || len(again.Answers) <= len(g.Answers) {
		return g
	}
	return again
}

// quiet is the logger of the client's actor system: errors are printed once, by the command.
func quiet(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
