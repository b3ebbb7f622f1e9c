package link

import (
	"context"
	crand "crypto/rand"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
	"example.com/raftactor/remote/internal/watches"
)

// Config configures a [Transport].
type Config struct {
	// Cluster, System and Address identify this actor system. A system without an address only has
	// clients.
	Cluster, System, Address string
	// IsNameShared allows several systems to have the same name.
	IsNameShared bool
	// Security authenticates connections. If it is nil, they are plain TCP connections.
	Security Security
	// Authorize returns an error if another system must not send a request to a raft actor.
	Authorize func(Identity, Request) error
	// QueueBytesMax limits the messages that wait for a connection, and CommandBytesMax the
	// commands of all groups.
	QueueBytesMax, CommandBytesMax int
	// MembersMax and ClientsMax limit the connections from other systems, for their members and for
	// their clients.
	MembersMax, ClientsMax int
	// PeerTimeout is the silence after which another system counts as unreachable.
	PeerTimeout time.Duration
	Actors      *actor.ActorSystem
	// Send sends a message to an actor, and Publish an event to the handlers of the application.
	// Neither blocks.
	Send    func(to *actor.PID, message any)
	Publish func(event any)
	Logger  *slog.Logger
	Metrics *Metrics
}

// Security authenticates the systems at both ends of a connection.
type Security interface {
	// CheckHost returns an error if a system must not be at a host.
	CheckHost(id Identity, host string) error
	// Client secures a connection to an address.
	Client(ctx context.Context, c net.Conn, address string) (net.Conn, Identity, error)
}

// A Transport connects the members in this actor system with those in others, and clients with raft
// actors. Each system dials the others, and sends only on the connections that it has dialed, so
// there is never a choice between two connections. The replies to clients are the exception.
//
// All methods are safe for concurrent use. The locks are taken in this order: Transport, peer,
// outbound, queue. A member's inbox is called with that member's lock held.
type Transport struct {
	// Watches records the watches on local raft actors that come from other systems, or that use a
	// different PID than the registry's (see localActor).
	Watches *watches.Table

	cfg     Config
	router  *router
	process uint64
	secret  string // the key of peer.tag
	metrics *Metrics
	ctx     context.Context // done after Close
	cancel  context.CancelFunc
	running sync.WaitGroup
	// resolver is the system resolver, except in tests.
	resolver resolver
	// readers counts the heldReaders of all callers.
	readers atomic.Int64
	// spawning is held for reading while a goroutine is started, so that there are none after
	// Close. It is taken after all other locks.
	spawning sync.RWMutex
	// largeFrames has a token for each large frame that a client is sending.
	largeFrames chan struct{}

	warningsMu    sync.Mutex
	warnings      map[warning]int // guarded by warningsMu
	warningsStart time.Time       // guarded by warningsMu

	// misnamed maps a *member to the system that its configuration names for it, if that is not
	// this system.
	misnamed sync.Map

	mu sync.RWMutex
	// Guarded by mu.

	closed  bool
	members map[memberKey]*member
	peers   map[string]*peer // by address
	conns   map[*conn]struct{}
	callers map[string]*caller // by address
	// groups lists the members of each group. ID 0 refers to the first of them.
	groups   map[string][]*member
	failures map[string]failure // by group
}

type memberKey struct {
	group string
	id    node.ID
}

// New returns a transport, which connects to other systems when they are needed. An actor system
// has at most two transports: one with an address, and one without.
func New(cfg Config) *Transport {
	t := &Transport{
		cfg: cfg, process: rand.Uint64() | 1, metrics: cfg.Metrics,
		secret: crand.Text(), Watches: watches.New(cfg.Actors),
		members: map[memberKey]*member{}, peers: map[string]*peer{}, conns: map[*conn]struct{}{},
		callers: map[string]*caller{}, largeFrames: make(chan struct{}, largeFramesMax),
		groups: map[string][]*member{}, router: routers.Of(cfg.Actors),
		failures: map[string]failure{}, resolver: systemResolver{},
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.spawn(t.tick)
	t.router.add(t)
	return t
}

// CommandBytesMin is the command size that every transport supports.
const CommandBytesMin = FrameBytesMin - 1<<20

// frameBytesMax returns the size of the largest frame that this system accepts. It fits into the
// hello's 32 bits and into any int, even if commands are unlimited.
func (t *Transport) frameBytesMax() int {
	const commandBytesMax = math.MaxInt32 - 1<<20
	return max(FrameBytesMin, min(t.cfg.CommandBytesMax, commandBytesMax)+1<<20)
}

// spawn runs a function on a goroutine that Close waits for. It returns false after Close.
func (t *Transport) spawn(run func()) bool {
	t.spawning.RLock()
	defer t.spawning.RUnlock()
	if t.ctx.Err() != nil {
		return false
	}
	t.running.Go(run)
	return true
}

// Close sends the queued messages, and closes all connections. It returns at the latest when ctx is
// done.
func (t *Transport) Close(ctx context.Context) {
	defer t.Watches.Close()
	defer t.router.remove(t)
	t.mu.Lock()
	t.closed = true
	conns := make([]*conn, 0, len(t.conns))
	for c := range t.conns {
		conns = append(conns, c)
	}
	t.mu.Unlock()
	t.spawning.Lock()
	t.cancel()
	t.spawning.Unlock()
	for _, c := range conns {
		c.queue.finish()
	}
	ended := make(chan struct{})
	persystem.BeginStop(t.cfg.Actors)
	go func() {
		t.running.Wait()
		persystem.EndStop(t.cfg.Actors)
		close(ended)
	}()
	select {
	case <-ended:
		return
	case <-ctx.Done():
	}
	for _, c := range conns {
		c.close(errStopped)
	}
}

// addConn adds a connection. If the other system has dialed a connection of the same kind for its
// members before, that connection must be broken, and is closed.
func (t *Transport) addConn(c *conn) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return errStopped
	}
	if err := t.checkRoomLocked(c); err != nil {
		return err // a concurrent connection has taken the room or the name
	}
	for other := range t.conns {
		if c.isSuccessorOf(other) {
			go other.close(errReplaced)
		}
	}
	t.conns[c] = struct{}{}
	return nil
}

func (t *Transport) removeConn(c *conn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.conns, c)
}

// Register implements [node.Transport].
func (t *Transport) Register(group string, id node.ID, inbox node.Receiver) (node.Link, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	key := memberKey{group, id}
	switch {
	case t.closed:
		return nil, fmt.Errorf("registering member %d of group %q: %w", id, group, errStopped)
	case t.members[key] != nil:
		return nil, fmt.Errorf("registering member %d of group %q: it is registered already: stop "+
			"its actor first", id, group)
	}
	m := &member{t: t, group: group, id: id, inbox: inbox, name: MemberName{group, id}.String()}
	var losses []hooks.Loss
	m.receiver, losses = hooks.ReceiverOf(inbox)
	m.silence, _ = hooks.As[node.SilenceReceiver](inbox)
	hooks.Warn(t.cfg.Logger.Warn, losses)
	delete(t.failures, group)
	t.members[key], t.groups[group] = m, append(t.groups[group], m)
	t.cfg.Actors.ProcessRegistry.Add(localActor{t.router}, MemberName{Group: group}.String())
	return m, nil
}

func (t *Transport) unregister(m *member) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.members, memberKey{m.group, m.id})
	t.groups[m.group] = slices.DeleteFunc(t.groups[m.group], func(o *member) bool { return o == m })
	if len(t.groups[m.group]) == 0 {
		delete(t.groups, m.group)
		t.cfg.Actors.ProcessRegistry.Remove(&actor.PID{Id: MemberName{Group: m.group}.String()})
	}
}

func (t *Transport) member(group string, id node.ID) *member {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.members[memberKey{group, id}]
}

// membersBeside returns up to count members of other groups. It returns none if group itself has a
// member here.
func (t *Transport) membersBeside(group string, count int) (some []*member) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, m := range t.members {
		if len(t.groups[group]) > 0 || len(some) == count {
			break
		}
		some = append(some, m)
	}
	return some
}

func (t *Transport) membersOf(group string) []*member {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return slices.Clone(t.groups[group])
}

func (t *Transport) allMembers() []*member {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return slices.Collect(maps.Values(t.members))
}
