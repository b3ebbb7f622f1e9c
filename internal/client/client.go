package client

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/heap"
	"example.com/raftactor/internal/platform/logging"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/reenter"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// Client implements raft.Client, which documents its promises. raft.Client has this struct as its
// underlying type, so an exported field would become public.
type Client struct {
	system  *actor.ActorSystem
	members []*actor.PID
	// unusable is the error of an invalid configuration, with which all requests to the group fail,
	// or nil.
	unusable error
	logger   *async.Logger
	version  *uint32
	// term is Config.Term: the only term in which the client's commands may be appended, or zero. If
	// it is set, all commands go to fenced, the configured member.
	term   node.Term
	fenced *routing.Route
	// stream identifies the ordered commands at the leader if they have no session.
	stream uint64
	// firstSuffix is a suffix of commands that only the first command of a group needs. See
	// SetFirstSuffix.
	firstSuffix []byte
	// isPaced is true if ordered commands are held back to match the group's throughput (pace.go).
	isPaced bool
	// asksWait is true if the commands of Ask wait for room instead of failing, because the program
	// has not set InFlightMax.
	asksWait bool
	// asks keeps the callbacks of Ask in order.
	asks reenter.Order
	// router chooses the member that gets the requests.
	router *routing.Router

	mu sync.Mutex
	// Guarded by mu.

	// Each kind of request has its own list and limits, so that other requests cannot block a session:
	// the oldest command waits only for other commands, and the request that opens a session always
	// has room.
	commands, queries, openings requestList
	// isWorkerWoken is true while a woken message is in the worker's mailbox.
	isWorkerWoken bool
	// drain contains the start and the deadline of a call of Drain that has a deadline. Otherwise
	// it is zero.
	drain struct{ began, deadline time.Time }

	// versionGate holds back the commands that need a newer version of the group. It is nil unless
	// OrderPerSender was called.
	versionGate *versionGate
	backlog     backlog
	failures    Failures
	// isDraining is true once the client rejects new commands. timeoutLifts counts the calls of
	// Await to which [LiftTimeouts] applies.
	isDraining   atomic.Bool
	timeoutLifts atomic.Int32
	// awaits counts the calls of Await that have not returned.
	awaits atomic.Int32

	remoteRequests *remoteRequests
	deletion       deletionInquiry
	taps           taps
	subscribers    reenter.Table[context.CancelFunc] // the actors that have called Subscribe
	shared         sharedQueries
	leaders        leaderHistory
	// isTraced is true once the client has had a request within a trace.
	isTraced   atomic.Bool
	worker     *clientWorker
	askTimeout *async.SharedTimeout
	closing    sync.Once
	closed     chan struct{} // closed by Close
	// donePool contains empty channels with a buffer of one. Each client has its own pool, because
	// a global pool would move channels between the bubbles of testing/synctest.
	donePool sync.Pool
	// kit is nil outside of the test kit.
	kit hooks.ClientKit
	// burstFrom is the constant of that name, unless a test has set burstProbe.
	burstFrom  int
	burstProbe *persystem.BurstProbe
	// isBusy is false while too few commands are in flight for bursts. It saves their callers a
	// lock.
	isBusy atomic.Bool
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
	if cfg.Term != 0 && !delivery.IsLocal(system, cfg.Members[0]) {
		return nil, fmt.Errorf("raft: client config: Term is set, and the member is at %s: name "+
			"one in this actor system", cfg.Members[0].Address)
	}
	return newClient(system, cfg), nil
}

// NewSibling returns a client of the same members for queries, with its own limit on the requests
// in flight. Each of the two uses the members that the other has discovered.
func (c *Client) NewSibling(inFlightMax int) *Client {
	return newClient(c.system, Config{
		Members: c.members, InFlightMax: inFlightMax, SharedWorkers: c.worker.isShared, sibling: c,
	})
}

func newClient(system *actor.ActorSystem, cfg Config) *Client {
	isNil := func(pid *actor.PID) bool { return pid == nil }
	cfg.Members = slices.DeleteFunc(slices.Clone(cfg.Members), isNil)
	countMax := cmp.Or(cfg.InFlightMax, inFlightMaxDefault)
	bytesMax := cmp.Or(cfg.InFlightBytesMax, heap.FitQueue(inFlightBytesMaxDefault))
	c := &Client{
		system:   system,
		members:  cfg.Members,
		version:  cfg.Version,
		term:     cfg.Term,
		isPaced:  !cfg.NoPacing,
		asksWait: cfg.InFlightMax == 0,
		stream:   cmp.Or(cfg.Seed, rand.Uint64()),
		unusable: cfg.Validate(),
		logger: async.NewLogger(logging.NamedHandler(cfg.Logger, system, "raft.client"), system,
			nil, nil),
		closed:   make(chan struct{}),
		donePool: sync.Pool{New: func() any { return make(chan struct{}, 1) }},
	}
	c.leaders.last.Store(new(knownLeader))
	c.shared.init(c)
	c.setBurstProbe()
	c.askTimeout = async.NewSharedTimeout(askTimeout)
	c.commands = requestList{
		client: c, countMax: countMax, bytesMax: bytesMax, nextSequence: 1,
		hasSessions: !cfg.NoSession && cfg.Term == 0,
	}
	c.queries = requestList{client: c, countMax: countMax, bytesMax: bytesMax, nextSequence: 1}
	c.openings = requestList{client: c, countMax: 1, nextSequence: 1}
	c.backlog = backlog{start: c.startOrdered, fail: c.failCall, bytesMax: int64(bytesMax)}
	c.failures = Failures{logger: c.logger, meters: system.Config.MetricsProvider}
	if len(cfg.Members) > 0 {
		c.failures.group = actorname.GroupOf(cfg.Members[0])
	}
	c.asks.OnUnhandled = c.failures.Report
	if c.unusable == nil {
		if kit := hooks.KitOf(system); kit != nil {
			c.kit = kit.NewClient(actorname.GroupOf(c.members[0]))
		}
	} else {
		c.members = nil
	}
	c.remoteRequests = newRemoteRequests(system, &c.subscribeToEvents().awaited)
	c.router = c.newRouter(cfg)
	c.fenced = c.router.Route()
	c.worker = newClientWorker(c, cfg)
	return c
}

func (c *Client) newRouter(cfg Config) *routing.Router {
	table, first := routing.NewTable(c.system, c.members), (*actor.PID)(nil)
	if cfg.sibling != nil {
		table, first = cfg.sibling.router.Table, cfg.sibling.router.First()
	} else if len(c.members) > 0 {
		first = c.members[0]
	}
	return routing.NewRouter(table, routedClient{c}, first, cfg.Timer == nil)
}

func (c *Client) lists() []*requestList {
	return []*requestList{&c.commands, &c.queries, &c.openings}
}

// run starts a request, and waits for its outcome.
func (c *Client) run(o *clientRequest) (r machine.Result, err error) {
	if t := c.beginTrace(o); t != nil {
		defer func() { t.end(r, err) }()
	}
	o.done, o.waitsForRoom = c.donePool.Get().(chan struct{}), true
	defer c.donePool.Put(o.done)
	if c.kit != nil {
		return c.kit.Run(&kitRequest{o: o, command: o.Data})
	}
	if err := c.start(o); err != nil {
		return machine.Result{}, err
	}
	return o.await()
}

// start adds a request to its list, and makes the first attempt unless the request has to wait.
func (c *Client) start(o *clientRequest) error {
	to, first, err := c.add(o)
	if err != nil {
		return err
	}
	if first != nil {
		c.transmit(to, first)
	}
	c.ensureTicks(o.done == nil && o.Context.Done() != nil)
	return nil
}

// ensureTicks makes the worker check the requests. mustWatch is true if a new request has a
// cancelable context, and no goroutine waits for it.
func (c *Client) ensureTicks(mustWatch bool) {
	w := c.worker
	isFirstCallback := mustWatch && !w.hasCallbacks.Load()
	if isFirstCallback {
		w.hasCallbacks.Store(true)
	}
	if isFirstCallback || !w.ticking.Load() {
		w.post(ticksNeeded{})
	}
}

// add is the part of start that needs the mutex.
func (c *Client) add(o *clientRequest) (to *routing.Route, first *request.Request, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := o.list.add(o); err != nil {
		return nil, nil, err
	}
	to, first = o.list.beginNew(o)
	return to, first, nil
}
