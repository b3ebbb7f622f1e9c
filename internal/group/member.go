package group

import (
	"cmp"
	"context"
	"math"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/internal/logging"
	"example.com/raftactor/internal/tombstone"
)

// A Member is a member in this process or, after [Connect], the way to those in others. All methods
// are safe for concurrent use.
type Member struct {
	system *actor.ActorSystem
	name   string // of the group
	id     raft.ID
	pid    *actor.PID
	// addressed replaces a pid without an address, once the program has received it.
	addressed atomic.Pointer[actor.PID]
	// contacts are members of the group at the addresses given to Connect or Options.Join.
	contacts []*actor.PID
	client   *raft.Client
	version  uint32
	host     *host.Host
	// choice is nil for a client.
	choice *choice
	// status is that of [keeper.Started].
	status atomic.Pointer[func() *raft.Status]
	// lastHeard is the address of a member that runs without this one, or nil.
	lastHeard atomic.Pointer[string]
	hasLeft   atomic.Bool
	idFile    string // empty if the member has no directory, or has not joined
	// tombstones are those of earlier members with this name. They do not change after the start.
	tombstones tombstone.List
	// erasing is held while the member's data is deleted. isErasing is set before its actor stops.
	erasing   async.Mutex
	isErasing atomic.Bool
	eraseErr  error // guarded by erasing
	// running is done when the member in this process fails or is closed. Its cause is the failure.
	running context.Context
	stop    context.CancelCauseFunc
	// process is the raft actor in this process, and stopped is closed when it has stopped.
	process actor.Process
	stopped chan struct{}
	// isClient: there is no member in this process, and pid is one in another.
	isClient bool
	// logger is the configured one, or nil.
	logger     hclog.Logger
	leadership leadership
	reads      sharedReads

	// shared is the member's process, or nil for a client. The rest is for its balancer.
	shared    *process
	placement atomic.Pointer[placement]
	// placedTerm is the last term whose leader an operator has placed, as far as is known.
	placedTerm     atomic.Uint64
	hasSteppedDown atomic.Bool
}

// Name returns the name of the group.
func (m *Member) Name() string { return m.name }

// PID returns the raft actor. If that has started without an address, it gets the first one that
// its actor system has.
func (m *Member) PID() *actor.PID {
	if m.pid.Address != async.NoAddress {
		return m.pid
	}
	if address := async.Address(m.system); address != async.NoAddress && m.running.Err() == nil {
		m.addressed.CompareAndSwap(nil, actor.NewPID(address, m.pid.Id))
	}
	return cmp.Or(m.addressed.Load(), m.pid)
}

// Client returns the client whose requests end with the member.
func (m *Member) Client() *raft.Client { return m.client }

// Running returns a context that is done when the member has failed or has stopped.
func (m *Member) Running() context.Context { return m.running }

// IsClient reports whether the member is in another process.
func (m *Member) IsClient() bool { return m.isClient }

// Logger returns a logger for the member that never blocks.
func (m *Member) Logger() hclog.Logger {
	return logging.NewQueue(m.logger, m.system).With("group", m.name, "member", uint64(m.id))
}

// NewPollingClient returns a client of the contacts for many requests that wait, so that they take
// no room from others. It ends with the member.
func (m *Member) NewPollingClient() *raft.Client {
	cfg := raft.ClientConfig{Members: m.contacts, InFlightMax: math.MaxUint16}
	client, _ := raft.NewClientWithConfig(m.system, cfg) // the configuration is valid
	context.AfterFunc(m.running, client.Close)
	return client
}

// newClient returns a client of at least one member, whose commands have this program's version.
func (m *Member) newClient(members ...*actor.PID) *raft.Client {
	cfg := raft.ClientConfig{Members: members, Version: &m.version}
	client, _ := raft.NewClientWithConfig(m.system, cfg) // the configuration is valid
	return client
}
