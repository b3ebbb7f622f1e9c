package client

import (
	"cmp"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/ticker"
	"example.com/raftactor/internal/platform/workers"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/raftpb"
)

// A clientWorker is the actor of a client. It sends requests again, opens sessions, discovers
// members, checks timeouts, and calls callbacks. Its fields belong to its mailbox's goroutine,
// except where stated otherwise. Its methods that take a request expect the mutex to be held.
type clientWorker struct {
	client *Client
	self   *actor.PID
	random *rand.Rand
	// isShared is Config.SharedWorkers. It never changes.
	isShared bool

	// clock counts ticks while a client of the actor system has requests in flight.
	clock *ticker.Ticker
	// ticking is true while the worker has an alarm: as long as requests are in flight, and for
	// idleTicks wake-ups afterwards.
	ticking atomic.Bool
	alarm   *ticker.Alarm
	// alarmAt is the time of the next wake-up, and nextCheckAt the time at which a pause or a
	// retry timeout ends next. Both may be noTime.
	alarmAt, nextCheckAt int64
	idle                 int
	// hasCallbacks is true once the client has had a request with a cancelable context that no
	// goroutine waits for. The worker must then check the contexts at every tick.
	hasCallbacks atomic.Bool
	// isRealTime is true unless a test has set the timer. If it is true, stoppedAt is the time when
	// the ticks last stopped, or zero, and stoppedTick is the clock's value at that time.
	isRealTime  bool
	stoppedAt   time.Time
	stoppedTick int64

	// jitter is the random factor that lengthens the retry backoffs that begin in this turn. They all
	// use the same factor, so that the retries keep their order.
	jitter float64
	// sessionRequest is the request that opens a session, or nil.
	sessionRequest *clientRequest
	refusals       versionRefusals
	// retries are the retries of this turn that are not yet recorded in their traces.
	retries []tracedRetry
	// due is the buffer of runCallbacks.
	due []*clientRequest

	// leaderTerm is the last term in which a status named a leader.
	leaderTerm uint64
	// The worker asks whether the group was deleted: next at the tick inquireAt, and until the tick
	// inquireUntil.
	inquireAt, inquireUntil int64
	// replacedAt is the tick since which only an empty group answers in place of the client's
	// group, or noTime.
	replacedAt int64
}

// Messages to the worker.
type (
	// woken: a callback is due, or a queued request needs the worker.
	woken           struct{}
	attemptRejected struct {
		*clientRequest
		request  *request.Request
		rejected *raftpb.Rejected
	}
	attemptStranded struct {
		*clientRequest
		request *request.Request
	}
	ticksNeeded struct{}
	ticked      struct{}
	// workerStopped signals that Proto.Actor has finished with the worker, which is later than the
	// message Stopped. It is posted while the worker stops, so it is never delivered, and becomes a
	// dead letter at that moment.
	workerStopped struct{}
)

const (
	clientTick = routing.Tick
	idleTicks  = 2
	// relaxedTicks is the time between two wake-ups while all requests go to a member in this actor
	// system. That member enforces their deadlines, and no reply is overdue so soon.
	relaxedTicks = 50
	// pauseTicksMax limits the pause before an attempt. The first pause is one tick, and each
	// further pause is twice as long. A member may ask for a longer pause.
	pauseTicksMax = 10
	// backoffsMax caps the counters that double a pause or a timeout. It is far above the value at
	// which the doubling stops.
	backoffsMax = 16
	// quickRetriesMax limits the retries of a request without a pause. When a leader's process
	// ends, another member holds the request until the next leader is elected.
	quickRetriesMax = 3
	// lateTicks is the time without a reply after which a leader may have fallen silent. The client
	// then begins to ask the members who leads, because they elect a new leader before the
	// connection to the old one times out.
	lateTicks = 10
)

func newClientWorker(c *Client, cfg Config) *clientWorker {
	seed := cmp.Or(cfg.Seed, rand.Uint64())
	w := &clientWorker{
		client: c, random: rand.New(rand.NewPCG(seed, seed)),
		clock: ticker.Of(c.system, cfg.Timer, clientTick), isRealTime: cfg.Timer == nil,
		nextCheckAt: noTime, replacedAt: noTime, isShared: cfg.SharedWorkers,
	}
	options := mailbox.Options{ // unlimited: the requests in flight bound the messages
		Classify: func(any) (mailbox.Lane, int) { return mailbox.Control, 0 },
		// Drop dead letters. All requests end with the worker, so its remaining messages are of no use to
		// the application.
		DeadLetter: func(_ *actor.ActorSystem, _ *actor.PID, message any) {
			if _, isLast := message.(workerStopped); isLast {
				persystem.EndStop(c.system)
			}
		},
	}
	newMailbox := mailbox.New
	if cfg.Scheduler != nil { // the test chooses the order of turns
		newMailbox = cfg.Scheduler.New
	}
	producer := func() actor.Actor { return w }
	gated := actor.WithMailbox(delivery.GatedStops(c.system, newMailbox(options)))
	props := actor.PropsFromProducer(producer, gated, actor.WithSpawnFunc(delivery.Spawn))
	if cfg.SharedWorkers {
		props.Configure(actor.WithDispatcher(workers.Of(c.system)))
	}
	w.self = c.system.Root.SpawnPrefix(props, "raft-client")
	return w
}

// post sends the worker a message. It is safe for concurrent use.
func (w *clientWorker) post(message any) { delivery.Post(w.client.system, w.self, message) }

// wakeWorker gives the worker a turn. The caller holds the mutex.
func (c *Client) wakeWorker() {
	if !c.isWorkerWoken {
		c.isWorkerWoken = true
		c.worker.post(woken{})
	}
}

// Receive implements [actor.Actor].
func (w *clientWorker) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *mailbox.Batch:
		w.jitter = w.random.Float64()
		for _, message := range m.Control {
			w.handle(actor.UnwrapEnvelopeMessage(message))
		}
		w.recordRetries()
		w.runCallbacks()
		if w.sendQueued() {
			w.openSession()
		}
		w.setAlarm()
	case *actor.Stopping:
		w.post(workerStopped{})
		if w.ticking.Load() {
			w.alarm.Close()
		}
		w.client.router.EndContact()
		w.failAll(ErrClosed)
	}
}

func (w *clientWorker) handle(message any) {
	c := w.client
	switch m := message.(type) {
	case woken: // Receive runs the callbacks and sends after each batch
	case attemptRejected:
		c.mu.Lock()
		defer c.mu.Unlock()
		w.onRejected(m.clientRequest, m.request, m.rejected)
	case attemptStranded:
		c.mu.Lock()
		defer c.mu.Unlock()
		w.onStranded(m.clientRequest, m.request)
	case ticked:
		w.onTick(c.now())
	case ticksNeeded:
		w.startTicks()
	case func(): // from the router
		m()
	}
}

// sendQueued makes the attempts that are due, and reports whether to open a session.
func (w *clientWorker) sendQueued() (needsSession bool) {
	c := w.client
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.lists() {
		w.wakeAt(l.sendQueued())
	}
	return w.sessionRequest == nil && c.commands.awaitsSession()
}
