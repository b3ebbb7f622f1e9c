package hosting

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/durable/chain"
	"example.com/raftactor/cluster/internal/lease"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/private"
)

// An activation is one running instance of an ordinary grain. All methods are safe for concurrent
// use.
type activation struct {
	cluster *cluster.Cluster
	// plain is a root context without the application's middleware.
	plain *actor.RootContext
	grain *cluster.ClusterIdentity
	// name is the ID of the grain's PID. The IDs of its children begin with it.
	name  string
	token uint64
	lease *lease.Lease
	began clock.Instant
	// move is set if the grain was activated while its shard was already moving. The activation
	// then serves its request, and stops.
	move move
	// onStopped is called once, after the grain's last message. Its argument is nil if no actor was
	// spawned.
	onStopped func(*actor.PID)
	stopping  sync.Once

	isRevoked atomic.Bool
	// isDraining is true once the activator has asked the grain to stop. hasServed is true once the
	// grain has begun to handle a request.
	isDraining, hasServed atomic.Bool
	// failure is the reason why the last start or restart has failed, and lastPanic is the text of
	// the grain's last panic. Both may be nil.
	failure, lastPanic atomic.Pointer[string]
	// turnBegan is the instant at which the current message, start or stop began. It is zero while
	// the grain is idle.
	turnBegan  atomic.Int64
	unanswered unansweredRequests
	// awaitedRequests counts the queued requests that a handover of durable grains is waiting for.
	// The handover then also depends on all turns that run before these requests.
	awaitedRequests atomic.Int64
	chains          *chain.Tracker

	// started is closed when a start has succeeded, or the grain stops.
	started chan struct{}
	// spawned is closed when mailbox and pid are final. pid is nil after a failure.
	spawned chan struct{}
	mailbox actor.Mailbox
	pid     *actor.PID

	mu sync.Mutex
	// early buffers the requests and drain signals that arrive before the grain has started, which
	// isOpen records. Both fields are guarded by mu.
	early  []earlyMessage
	isOpen bool
}

// An earlyMessage waits for the start of its grain.
type earlyMessage struct {
	message any
	// expiry is the instant at which the caller of a request gives up, and zero for a drainSignal.
	expiry clock.Instant
}

// A drainSignal is a system message that makes the gate stop the grain when it has finished its
// work, within the limits of the move. The zero value stops the grain at once.
type drainSignal struct{ move }

func newActivation(
	act *Activator, to routing.Destination, token uint64, l *lease.Lease,
	onStopped func(*actor.PID),
) *activation {
	grain := cluster.NewClusterIdentity(to.Identity, to.Kind)
	a := &activation{
		cluster: act.Cluster, plain: act.Router.Plain, grain: grain, token: token, lease: l,
		name:      "grain/" + grain.AsKey() + "$" + strconv.FormatUint(token, 10),
		onStopped: onStopped, spawned: make(chan struct{}),
		started: make(chan struct{}), began: clock.Now(), chains: act.Chains,
	}
	a.turnBegan.Store(int64(a.began))
	return a
}

// start spawns the grain. It may block for any time, because it calls the application's producer.
func (a *activation) start() {
	defer close(a.spawned)
	if kit := hooks.KitOf(a.cluster.ActorSystem); kit != nil {
		kit.OnActivation(a.grain.Kind, a.grain.Identity)
	}
	if err := a.spawn(); err != nil {
		a.cluster.Logger().Error("activation failed", "grain", a.grain.AsKey(), "error", err)
		a.failure.Store(new(routing.CauseText(err)))
		a.end(nil)
	}
}

func (a *activation) end(pid *actor.PID) { a.stopping.Do(func() { a.onStopped(pid) }) }

// startPatience is how long requests stay queued, in their order, while the grain keeps failing to
// start.
const startPatience = 250 * time.Millisecond

// isFailing reports whether the grain has failed to start for so long that its requests should be
// rejected with the cause.
func (a *activation) isFailing() bool {
	return a.cause() != "" && clock.Now()-a.began >= startPatience
}

// open waits until the grain has handled ClusterInit or keeps failing, and then delivers or rejects
// the buffered messages. It runs after start. Requests do not wait in the grain's mailbox, because
// there they would sit through any number of failed restarts, and then fail without the cause.
func (a *activation) open() {
	for isWaiting := a.pid != nil; isWaiting; {
		select {
		case <-a.started:
			isWaiting = false
		case <-time.After(startPatience):
			isWaiting = !a.isFailing()
		}
	}
	cause := a.cause()
	for {
		a.mu.Lock()
		early := a.early
		a.early, a.isOpen = nil, len(early) == 0
		a.mu.Unlock()
		if len(early) == 0 {
			return
		}
		for _, e := range early {
			if _, isSignal := e.message.(drainSignal); isSignal || cause == "" {
				a.deliver(e.message)
			} else {
				a.dequeue(e.message)
				routing.Reject(a.cluster.ActorSystem, a.pid, e.message, cause)
			}
		}
	}
}

// cause returns the reason why the grain's last start or restart has failed, or "".
func (a *activation) cause() string {
	if text := a.failure.Load(); text != nil {
		return *text
	}
	return ""
}

// turnAge returns how long the current message has been running, or zero if the grain is idle.
func (a *activation) turnAge(at clock.Instant) time.Duration {
	if began := clock.Instant(a.turnBegan.Load()); began != 0 {
		return max(at-began, 1)
	}
	return 0
}

func (a *activation) spawn() (err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("the producer panicked: %v", reason)
		}
	}()
	kind := a.cluster.GetClusterKind(a.grain.Kind)
	a.mailbox = newMailbox(kind.Props)
	g := &gate{Mailbox: a.mailbox, activation: a, kind: kind}
	var isTaken atomic.Bool
	props := kind.Props.Clone(
		actor.WithMailbox(func() actor.Mailbox {
			if isTaken.Swap(true) { // a router's routee: only the first actor gets the gate
				return newMailbox(kind.Props)
			}
			return g
		}),
		actor.WithReceiverMiddleware(g.checkUnqueued),
		actor.WithSenderMiddleware(a.countAnswers), actor.WithSpawnMiddleware(a.includeChildren),
		actor.WithOnInit(func(ctx actor.Context) {
			cluster.SetClusterIdentity(ctx, a.grain)
			ctx.Set(tokenExtension(a.token))
		}))
	pid, err := a.cluster.ActorSystem.Root.SpawnNamed(props, a.name)
	if err != nil {
		return err
	}
	if !g.isFor(pid) {
		a.cluster.ActorSystem.Root.Stop(pid)
		return errors.New("the kind's Props spawn a router, or no actor of their own: " +
			"spawn that as a child of the grain")
	}
	a.pid = pid
	return nil
}

// newMailbox returns a new mailbox of the type that props specify. It reads a private field,
// because Props do not expose their mailbox producer.
func newMailbox(props *actor.Props) actor.Mailbox {
	producer := private.Field[actor.MailboxProducer](reflect.ValueOf(props).Elem(),
		"mailboxProducer")
	if producer != nil && *producer != nil {
		return (*producer)()
	}
	return actor.Unbounded()()
}

// countAnswers is the last sender middleware of the grain and its descendants. It removes a request
// from a.unanswered when it is answered, or forwarded to an actor outside the grain.
func (a *activation) countAnswers(next actor.SenderFunc) actor.SenderFunc {
	return func(ctx actor.SenderContext, target *actor.PID, envelope *actor.MessageEnvelope) {
		caller := envelope.Sender
		if caller == nil && len(envelope.Header) == 0 {
			// Proto.Actor has created this envelope only for the middleware. Send the bare message, because
			// the envelope would hide NotInfluenceReceiveTimeout.
			a.plain.Send(target, envelope.Message)
		} else {
			next(ctx, target, envelope)
		}
		if routing.IsRouter(target) {
			a.unanswered.remove(target)
		} else if routing.IsRouter(caller) && !strings.HasPrefix(target.GetId(), a.name) {
			a.unanswered.remove(caller) // forwarded: an actor outside the grain answers
		}
	}
}

// includeChildren is spawn middleware that adds countAnswers to all descendants. A request that a
// descendant still has to answer must delay the stop, because the descendants stop with the grain.
func (a *activation) includeChildren(next actor.SpawnFunc) actor.SpawnFunc {
	return func(
		system *actor.ActorSystem, id string, props *actor.Props, parent actor.SpawnerContext,
	) (*actor.PID, error) {
		return next(system, id, props.Clone(actor.WithSenderMiddleware(a.countAnswers),
			actor.WithSpawnMiddleware(a.includeChildren)), parent)
	}
}

// awaitPID waits for the spawn, and returns the grain's PID, or nil if the spawn has failed.
func (a *activation) awaitPID() *actor.PID {
	<-a.spawned
	return a.pid
}

// post delivers a request or a drainSignal to the grain. Until the grain has started, it buffers
// them in order.
func (a *activation) post(message any) {
	if routing.IsAwaited(message) {
		a.awaitedRequests.Add(1)
	}
	a.mu.Lock()
	isOpen := a.isOpen
	if !isOpen {
		a.addEarly(message)
	}
	a.mu.Unlock()
	if isOpen {
		a.deliver(message)
	}
}

// addEarly buffers a message. It drops the oldest requests if their callers have given up, because
// a grain that hangs in its start would collect them without a bound. The caller holds mu.
func (a *activation) addEarly(message any) {
	added := earlyMessage{message: message}
	if request, _ := message.(*actor.MessageEnvelope); routing.IsRequest(request) {
		added.expiry = clock.Now() + routing.TimingOf(request, a.cluster).Left
	}
	for len(a.early) > 0 && a.early[0].expiry != 0 && a.early[0].expiry < clock.Now() {
		a.dequeue(a.early[0].message)
		a.early[0], a.early = earlyMessage{}, a.early[1:]
	}
	a.early = append(a.early, added)
}

// dequeue records that a message has left the queue. It reports whether a handover is waiting for
// the message's turn, or for a request that is queued behind it.
func (a *activation) dequeue(message any) bool {
	if routing.IsAwaited(message) {
		a.awaitedRequests.Add(-1)
		return true
	}
	return a.awaitedRequests.Load() > 0
}

func (a *activation) deliver(message any) {
	switch _, isSignal := message.(drainSignal); {
	case a.pid != nil && isSignal:
		a.mailbox.PostSystemMessage(message)
	case a.pid != nil:
		a.mailbox.PostUserMessage(message)
	case !isSignal:
		routing.Reject(a.cluster.ActorSystem, nil, message, a.cause())
	}
}

// drain asks the grain to stop when it has answered its requests. It posts the signal from a new
// goroutine, because a synchronized dispatcher would otherwise run the grain on the caller's
// goroutine.
func (a *activation) drain(m move) {
	a.isDraining.Store(true)
	go a.post(drainSignal{m})
}

// revoke stops the grain without waiting for its queued messages. No further message starts in it.
func (a *activation) revoke() {
	if !a.isRevoked.Swap(true) {
		a.drain(move{})
	}
}

func (a *activation) mayRun() bool { return a.lease.IsValid() && !a.isRevoked.Load() }
