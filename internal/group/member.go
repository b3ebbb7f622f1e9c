package group

import (
	"context"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/host"
)

// A Member is a member in this process or, after [Connect], the way to those in others. All methods
// are safe for concurrent use.
type Member struct {
	system *actor.ActorSystem
	name   string // of the group
	id     raft.ID
	pid    *actor.PID
	// contacts are members of the group at the addresses given to Connect or Options.Join.
	contacts []*actor.PID
	client   *raft.Client
	version  uint32
	host     *host.Host
	// rejectedBy is the address of a member that expects the former storage of this one, or nil.
	rejectedBy atomic.Pointer[string]
	// isSettling: a goroutine brings this member into the group.
	isSettling atomic.Bool
	idFile     string // empty if the member has no directory, or has not joined
	// running is done when the member in this process fails or is closed. Its cause is the failure.
	running context.Context
	stop    context.CancelCauseFunc
	// process is the raft actor in this process, and stopped is closed when it has stopped.
	process actor.Process
	stopped chan struct{}
	// isClient: there is no member in this process, and pid is one in another.
	isClient bool
}

// Name returns the name of the group.
func (m *Member) Name() string { return m.name }

// PID returns the raft actor.
func (m *Member) PID() *actor.PID { return m.pid }

// Client returns the client whose requests end with the member.
func (m *Member) Client() *raft.Client { return m.client }

// Running returns a context that is done when the member has failed or has stopped.
func (m *Member) Running() context.Context { return m.running }

// newClient returns a client of at least one member, whose commands have this program's version.
func (m *Member) newClient(members ...*actor.PID) *raft.Client {
	cfg := raft.ClientConfig{Members: members, Version: &m.version}
	client, _ := raft.NewClientWithConfig(m.system, cfg) // the configuration is valid
	return client
}
