package client

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/askqueue"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/logging"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/reenter"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Client implements raft.Client, which documents its promises. The two types share this struct, so
// an exported field would become public.
type Client struct {
	system  *actor.ActorSystem
	members []*actor.PID
	// unusable is the error of all requests to the group, or nil.
	unusable error
	logger   *async.Logger
	version  *uint32
	// term is that of the fence, or zero. With one, fenced gets all commands.
	term   node.Term
	fenced *destination
	// stream identifies the ordered commands at the leader if they have no session.
	stream uint64
	// queue has the ordered commands that are not in flight yet.
	queue *askqueue.Queue
	// isPaced: ordered commands wait for the group's pace (pace.go).
	isPaced bool
	// asks keeps the callbacks of Ask in order.
	asks reenter.Order
	// route is the member that gets the requests: the leader, if it is known. Nil if there are no
	// members. Only the worker changes it.
	route atomic.Pointer[destination]
	// groupID is that of the members in the configuration, or zero. After a recovery, the addresses
	// that they have named may belong to another group.
	groupID atomic.Uint64
	table   *memberTable
	// proposals are apart from queries, and from openings of sessions: the lowest sequence in
	// flight must not wait for others than proposals.
	proposals, queries, openings inflightRequests
	remoteRequests               *remoteRequests
	deletion                     deletionInquiry
	taps                         taps
	shared                       sharedQueries
	leaders                      leaderHistory
	// isTraced: the client has had a request within a trace.
	isTraced   atomic.Bool
	worker     *clientWorker
	askTimeout *async.SharedTimeout
	closing    sync.Once
	closed     chan struct{} // closed by Close
	// donePool has channels with room for a token, all empty. A pool for all clients would move
	// them between the bubbles of testing/synctest.
	donePool sync.Pool
	// kit is nil outside of the test kit.
	kit hooks.ClientKit
}

// New implements raft.NewClient.
func New(system *actor.ActorSystem, members ...*actor.PID) *Client {
	return newClient(system, Config{Members: members})
}

// NewWithConfig implements raft.NewClientWithConfig.
func NewWithConfig(system *actor.ActorSystem, cfg Config) (*Client, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if cfg.Term != 0 && !async.IsLocal(system, cfg.Members[0]) {
		return nil, fmt.Errorf("raft: client config: Term is set, and the member is at %s: name "+
			"one in this actor system", cfg.Members[0].Address)
	}
	return newClient(system, cfg), nil
}

func newClient(system *actor.ActorSystem, cfg Config) *Client {
	isNil := func(pid *actor.PID) bool { return pid == nil }
	cfg.Members = slices.DeleteFunc(slices.Clone(cfg.Members), isNil)
	countMax := cmp.Or(cfg.InFlightMax, inFlightMaxDefault)
	bytesMax := cmp.Or(cfg.InFlightBytesMax, inFlightBytesMaxDefault)
	c := &Client{
		system:   system,
		members:  cfg.Members,
		version:  cfg.Version,
		term:     cfg.Term,
		isPaced:  !cfg.NoPacing,
		stream:   cmp.Or(cfg.Seed, rand.Uint64()),
		unusable: cfg.Validate(),
		logger: async.NewLogger(logging.NamedHandler(cfg.Logger, system, "raft.client"), system,
			nil, nil),
		closed:   make(chan struct{}),
		donePool: sync.Pool{New: func() any { return make(chan struct{}, 1) }},
	}
	c.leaders.last.Store(new(knownLeader))
	c.shared.init(c)
	c.askTimeout = async.NewSharedTimeout(askTimeout)
	c.proposals = newInflightRequests(c, countMax, bytesMax, !cfg.NoSession && cfg.Term == 0)
	c.queries = newInflightRequests(c, countMax, bytesMax, false)
	c.openings = newInflightRequests(c, 1, 0, false)
	c.queue = c.newQueue(cfg)
	c.asks.OnUnhandled = c.queue.Failures().Report
	if c.unusable == nil {
		c.fenced = c.resolve(c.members[0])
		c.route.Store(c.fenced)
		if kit := hooks.KitOf(system); kit != nil {
			c.kit = kit.NewClient(process.GroupOf(c.members[0]))
		}
	} else {
		c.members = nil
	}
	c.remoteRequests = newRemoteRequests(system, &c.subscribeToEvents().awaited)
	c.worker = newClientWorker(c, cfg)
	c.table = newMemberTable(c)
	return c
}

func (c *Client) inflight() []*inflightRequests {
	return []*inflightRequests{&c.proposals, &c.queries, &c.openings}
}

// Close implements raft.Client.Close.
func (c *Client) Close() {
	c.closing.Do(func() {
		close(c.closed)
		for _, f := range c.inflight() {
			f.close()
		}
		c.unsubscribeFromEvents()
		c.remoteRequests.close()
		c.deletion.close()
		c.table.close()
		persystem.BeginStop(c.system)
		c.system.Root.Stop(c.worker.self)
	})
}

// run starts a request, and waits for its end.
func (c *Client) run(o *clientRequest, command []byte) (r machine.Result, err error) {
	if t := c.beginTrace(o); t != nil {
		defer func() { t.end(r, err) }()
	}
	o.done = c.donePool.Get().(chan struct{})
	defer c.donePool.Put(o.done)
	if c.kit != nil {
		return c.kit.Run(kitRequest{o, command, true})
	}
	if err := c.start(o, command, true); err != nil {
		return machine.Result{}, err
	}
	return c.await(o)
}

// await returns the outcome of a request that has started, and has no callback.
func (c *Client) await(o *clientRequest) (machine.Result, error) {
	o.wait()
	o.inflight.release(o)
	return o.result()
}

// admit adds a request to those in flight.
func (c *Client) admit(o *clientRequest, command []byte, wait bool) error {
	o.bytes = int32(min(len(command)+len(o.payload), math.MaxInt32))
	if b := o.first.Batch(); b != nil {
		o.bytes = int32(b.PayloadBytes())
	}
	var err error
	switch {
	case c.unusable != nil && o.onlyMember() == nil:
		err = c.unusable
	case o.limit().Err() != nil:
		err = o.ctx.Err()
	default:
		err = o.inflight.acquire(o, wait)
	}
	if err != nil {
		return fmt.Errorf("raft: %s: %w: %w", o.describe(), raftpb.ErrNotApplied,
			o.inflight.explainExpiry(o, err))
	}
	return nil
}

// start admits a request. It makes the first attempt, unless the command has to wait.
func (c *Client) start(o *clientRequest, command []byte, wait bool) error {
	if err := c.admit(o, command, wait); err != nil {
		return err
	}
	o.encode(command)
	if o.skipsQueue {
		o.send(&o.first)
	} else {
		o.inflight.sendInTurn(o)
	}
	isFirstCallback := o.done == nil && o.ctx.Done() != nil && !c.worker.hasCallbacks.Load()
	if isFirstCallback {
		c.worker.hasCallbacks.Store(true)
	}
	if isFirstCallback || !c.worker.ticking.Load() {
		c.worker.post(ticksNeeded{})
	}
	return nil
}

// ErrClosed: the client was closed.
var ErrClosed = errors.New("raft: the client is closed")
