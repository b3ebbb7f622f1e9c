package link

import (
	"cmp"
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
	"unicode"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/node"
	"example.com/raftactor/remote/internal/watches"
)

// Config configures a [Transport].
type Config struct {
	// Cluster, System and Address identify this actor system. A system without an address only has
	// clients.
	Cluster, System, Address string
	// Security authenticates connections. Nil: they are plain TCP connections.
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
	Logger  hclog.Logger
	Metrics *Metrics
}

// Security authenticates the systems at both ends of a connection.
type Security interface {
	// Client secures a connection to an address.
	Client(ctx context.Context, c net.Conn, address string) (net.Conn, Identity, error)
}

// A Transport connects the members in this actor system with those in others, and clients with raft
// actors. Each system dials the others, and sends only on the connections that it has dialed. So
// there is never a choice between two connections. The replies to clients are the exception.
//
// All methods are safe for concurrent use. The locks are taken in this order: Transport, peer,
// outbound, queue. A member may be called with its own lock.
type Transport struct {
	// Watches are those of other systems on the raft actors here.
	Watches *watches.Table

	cfg     Config
	process uint64
	secret  string // for the tags of senders
	metrics *Metrics
	ctx     context.Context // done after Close
	cancel  context.CancelFunc
	running sync.WaitGroup
	// spawning is held for reading while a goroutine is started, so that there are none after
	// Close. It is taken after all other locks.
	spawning sync.RWMutex
	// largeFrames has a token for each large frame that a client is sending.
	largeFrames chan struct{}

	warningsMu    sync.Mutex
	warnings      map[warning]int // guarded by warningsMu
	warningsStart time.Time       // guarded by warningsMu

	mu sync.RWMutex
	// Guarded by mu.

	closed  bool
	members map[memberKey]*member
	peers   map[string]*peer // by address
	conns   map[*conn]struct{}
	callers map[string]*caller // by address
	// callerCount numbers the callers.
	callerCount uint64
}

type memberKey struct {
	group string
	id    node.ID
}

// ticksPerTimeout is the number of ticks in PeerTimeout.
const ticksPerTimeout = 5

// New returns a transport, which connects to other systems when they are needed.
func New(cfg Config) *Transport {
	t := &Transport{
		cfg: cfg, process: rand.Uint64() | 1, metrics: cfg.Metrics,
		secret: crand.Text(), Watches: watches.New(cfg.Actors),
		members: map[memberKey]*member{}, peers: map[string]*peer{}, conns: map[*conn]struct{}{},
		callers: map[string]*caller{}, largeFrames: make(chan struct{}, largeFramesMax),
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.spawn(t.tick)
	return t
}

func (t *Transport) frameBytesMax() int {
	return max(FrameBytesMin, t.cfg.CommandBytesMax+1<<20)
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

// Close sends what waits, and closes all connections. It takes until ctx is done at most.
func (t *Transport) Close(ctx context.Context) {
	defer t.Watches.Close()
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
	go func() {
		t.running.Wait()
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

// addConn adds a connection. It replaces the one of the same kind that the other system has dialed
// before: that one is lost.
func (t *Transport) addConn(c *conn) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return errStopped
	}
	if err := t.checkRoomLocked(c); err != nil {
		return err // another connection was faster
	}
	for other := range t.conns {
		if c.isSuccessorOf(other) {
			go other.close(errReplaced)
		}
	}
	t.conns[c] = struct{}{}
	return nil
}

// isSuccessorOf reports whether a system has dialed c in place of other.
func (c *conn) isSuccessorOf(other *conn) bool {
	return !c.isDialed && !other.isDialed && c.remote.kind != clientConn &&
		c.remote.kind == other.remote.kind && c.remote.system == other.remote.system &&
		c.remote.address == other.remote.address
}

var errReplaced = errors.New("the other system has dialed again")

func (t *Transport) checkRoom(c *conn) error {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.checkRoomLocked(c)
}

// isOfMembers reports whether the other system has members, or a certificate for them.
func (c *conn) isOfMembers() bool { return c.remote.address != "" || c.identity.System != "" }

// checkRoomLocked returns an error if there are too many connections like one that another system
// dials, or if its members have another address already.
func (t *Transport) checkRoomLocked(c *conn) error {
	if c.isDialed {
		return nil
	}
	limit, count := t.cfg.MembersMax, 0
	if !c.isOfMembers() {
		limit = t.cfg.ClientsMax
	}
	for other := range t.conns {
		switch {
		case other.isDialed || other.isOfMembers() != c.isOfMembers():
		case c.isSuccessorOf(other):
		case c.remote.address != "" && other.remote.address != "" &&
			other.remote.system == c.remote.system && other.remote.address != c.remote.address:
			return refuse("%q is connected from address %s already: each system needs a name of "+
				"its own", c.remote.system, other.remote.address)
		default:
			count++
		}
	}
	if count >= limit {
		return refuse("%s has %d connections like this one already, the limit", t.cfg.System, count)
	}
	return nil
}

func (t *Transport) removeConn(c *conn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.conns, c)
}

// tick checks all connections at regular intervals. It counts ticks and not time: after this
// process was suspended, the others have time to send something.
func (t *Transport) tick() {
	ticker := time.NewTicker(t.cfg.PeerTimeout / ticksPerTimeout)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-t.ctx.Done():
			return
		}
		t.mu.RLock()
		conns := make([]*conn, 0, len(t.conns))
		for c := range t.conns {
			conns = append(conns, c)
		}
		peers := slices.Collect(maps.Values(t.peers))
		t.mu.RUnlock()
		for _, c := range conns {
			c.tick()
		}
		t.limitReplies(conns)
		for _, p := range peers {
			t.removeUnused(p)
		}
	}
}

// limitReplies closes the connections of the clients with the most waiting replies, while those of
// all clients together exceed the limit for one queue.
func (t *Transport) limitReplies(conns []*conn) {
	clients := slices.DeleteFunc(conns, func(c *conn) bool { return c.caller == nil })
	sum, sizes := 0, map[*conn]int{}
	for _, c := range clients {
		sizes[c] = c.queue.size()
		sum += sizes[c]
	}
	if sum <= t.cfg.QueueBytesMax {
		return
	}
	slices.SortFunc(clients, func(a, b *conn) int { return sizes[b] - sizes[a] })
	for _, c := range clients {
		if sum > t.cfg.QueueBytesMax {
			c.close(errFull)
			sum -= sizes[c]
		}
	}
}

// tick closes a silent connection, and sends a frame if this side has sent nothing.
func (c *conn) tick() {
	if c.silentTicks++; c.activity.received.Swap(false) || c.isPaused.Load() {
		c.silentTicks = 0
	}
	if c.silentTicks > ticksPerTimeout {
		c.close(errTimeout)
	}
	if !c.activity.sent.Swap(false) {
		c.keepalive.Store(true)
		c.queue.notify()
	}
}

// Accept serves a connection that another system has dialed, after the [Preamble]. It does not
// wait, and calls welcomed after the handshake.
func (t *Transport) Accept(secured net.Conn, activity *Activity, identity Identity,
	welcomed func(),
) {
	c := t.newConn(secured, activity, identity)
	if !t.spawn(func() { c.serve(welcomed) }) {
		welcomed()
		c.close(errStopped)
	}
}

func (c *conn) serve(welcomed func()) {
	t := c.t
	err := c.serverHandshake()
	welcomed()
	if err == nil {
		c.queue = newQueue(t.cfg.QueueBytesMax)
		if c.remote.kind == clientConn {
			c.caller, c.frames.readLarge = t.addCaller(c), c.readLarge
			defer c.caller.close()
		} else {
			c.peer = t.peer(c.remote.address)
			defer c.peer.notifyLost()
		}
		err = c.run()
	}
	var refused *RefusedError
	if errors.As(err, &refused) || errors.Is(err, errMalformed) {
		isNew := t.WarnRejected(c.RemoteAddr(), fmt.Errorf("%q at %q: %w", c.remote.system,
			c.remote.address, err))
		if isNew && refused != nil && c.remote.address != "" {
			t.cfg.Publish(PeerRefused{Address: c.remote.address, Reason: refused.Reason})
		}
		return
	}
	t.cfg.Logger.Debug("connection from another system closed", "from", c.RemoteAddr().String(),
		"address", c.remote.address, "kind", c.remote.kind.String(), "reason", err)
}

// In each warningInterval, a message is logged warningsMax times at most, sourceWarningsMax times
// for one source, and once for one source and reason.
const (
	warningInterval   = 10 * time.Second
	warningsMax       = 64
	sourceWarningsMax = 8
)

// A warning is the key of a count. Empty fields stand for all values.
type warning struct{ message, source, reason string }

// WarnRejected logs that a connection was rejected. Systems try again and again, so it logs each
// host and reason once in a while. It reports whether it has logged this one.
func (t *Transport) WarnRejected(from net.Addr, err error) (isNew bool) {
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		t.cfg.Logger.Debug("connection closed during the handshake", "from", from.String(), "error",
			err)
		return false // perhaps by a load balancer that checks the port
	}
	t.metrics.refused.Add(1)
	return t.Warn("connection rejected", from.String(), err)
}

// Warn logs an error that the system at an address has caused, and reports whether it has done so.
// That system may choose the text, so the number and the size of the records are limited.
func (t *Transport) Warn(message, from string, err error) bool {
	host, _, _ := net.SplitHostPort(from)
	reason := shorten(err.Error())
	if !t.mayWarn(message, host, reason) {
		return false
	}
	t.cfg.Logger.Warn(message, "from", from, "error", reason)
	return true
}

// mayWarn counts a warning, unless it exceeds a limit.
func (t *Transport) mayWarn(message, source, reason string) bool {
	withoutNumbers := strings.Join(strings.FieldsFunc(reason, unicode.IsDigit), "") // ports, times
	all, ofSource := warning{message, "", ""}, warning{message, source, ""}
	same := warning{message, source, withoutNumbers}
	t.warningsMu.Lock()
	defer t.warningsMu.Unlock()
	if time.Since(t.warningsStart) >= warningInterval {
		t.warnings, t.warningsStart = map[warning]int{}, time.Now()
	}
	counts := t.warnings
	if counts[all] >= warningsMax || counts[ofSource] >= sourceWarningsMax || counts[same] > 0 {
		return false
	}
	counts[all]++
	counts[ofSource]++
	counts[same]++
	return true
}

// shorten makes the text of another system fit for a log record or a status.
func shorten(text string) string {
	const bytesMax = 512
	if len(text) > bytesMax {
		text = text[:bytesMax] + "..."
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

// serverHandshake performs the handshake for a connection that another system has dialed.
func (c *conn) serverHandshake() (err error) {
	t := c.t
	ctx, cancel := context.WithTimeout(t.ctx, handshakeTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { c.close(errHandshakeTimeout) })
	defer func() {
		if !stop() || err != nil {
			c.close(err)
			err = cmp.Or(err, c.err)
		}
	}()
	c.frames.bytesMax = helloBytesMax
	if err := c.receiveHello(); err != nil {
		return err
	}
	c.frames.bytesMax = t.frameBytesMax()
	refusal := cmp.Or(t.checkPeer(&c.remote, c.identity), t.checkMember(&c.remote),
		t.checkRoom(c))
	if err := c.sendHello(t.hello(c.remote.kind, c.remote.address), refusal); err != nil {
		return err
	}
	if refusal != nil && closeWrite(c.Conn) == nil {
		_, _ = io.Copy(io.Discard, c.Conn) // until the other system has read the reason
	}
	return refusal
}

var errHandshakeTimeout = fmt.Errorf("the handshake took longer than %v", handshakeTimeout)

func (t *Transport) newConn(secured net.Conn, activity *Activity, identity Identity) *conn {
	return &conn{
		Conn: secured, t: t, activity: activity, identity: identity, done: make(chan struct{}),
		frames: newFrameReader(secured, t.frameBytesMax()),
	}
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
	m := &member{t: t, group: group, id: id, inbox: inbox}
	t.members[key] = m
	return m, nil
}

func (t *Transport) member(group string, id node.ID) *member {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.members[memberKey{group, id}]
}

func (t *Transport) allMembers() []*member {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return slices.Collect(maps.Values(t.members))
}
