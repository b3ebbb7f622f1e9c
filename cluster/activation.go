package raftcluster

import (
	"cmp"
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

	"example.com/raftactor/cluster/internal/durable"
	"example.com/raftactor/internal/engine/hooks"
)

// An activation is one copy of a grain. All methods are safe for concurrent use.
type activation struct {
	cluster *cluster.Cluster
	// plain has no middleware.
	plain *actor.RootContext
	grain *cluster.ClusterIdentity
	// name is the ID of the grain's PID, and the beginning of those of its children.
	name  string
	token Token
	lease *lease
	began instant
	// move is that of the shard, for a brief activation, which stops after its request.
	move move
	// onStopped is called once, after the last message. It gets nil if no actor was spawned.
	onStopped func(*actor.PID)
	stopping  sync.Once

	isRevoked atomic.Bool
	// isDraining: the host has asked for the stop. hasServed: a request has begun.
	isDraining, hasServed atomic.Bool
	// failure is the reason why the last start or restart has failed. Both may be nil.
	failure, lastPanic atomic.Pointer[string]
	// turnBegan is the instant at which the present message, start or stop began, or zero.
	turnBegan atomic.Int64
	debts     debts
	// awaitedRequests counts the waiting requests for which a handover waits. That handover also
	// waits for all turns before them.
	awaitedRequests atomic.Int64
	chains          *durable.Chains

	// started is closed when a start has succeeded, or the grain stops.
	started chan struct{}
	// spawned is closed when mailbox and pid are final. pid is nil after a failure.
	spawned chan struct{}
	mailbox actor.Mailbox
	pid     *actor.PID

	mu sync.Mutex
	// early has the requests and drain signals from before isOpen. Both are guarded by mu.
	early  []any
	isOpen bool
}

// A drainSignal is a system message that has the gate stop a grain as soon as it may. With the zero
// value, that is at once.
type drainSignal struct{ move }

func newActivation(
	h *host, to destination, token Token, l *lease, onStopped func(*actor.PID),
) *activation {
	grain := cluster.NewClusterIdentity(to.identity, to.kind)
	a := &activation{
		cluster: h.cluster, plain: h.router.plain, grain: grain, token: token, lease: l,
		name:      "grain/" + grain.AsKey() + "$" + strconv.FormatUint(uint64(token), 10),
		onStopped: onStopped, spawned: make(chan struct{}),
		started: make(chan struct{}), began: now(), chains: h.chains,
	}
	a.turnBegan.Store(int64(a.began))
	return a
}

// start spawns the grain. The program's producer may take any time.
func (a *activation) start() {
	defer close(a.spawned)
	if kit := hooks.KitOf(a.cluster.ActorSystem); kit != nil {
		kit.OnActivation(a.grain.Kind, a.grain.Identity)
	}
	if err := a.spawn(); err != nil {
		a.cluster.Logger().Error("activation failed", "grain", a.grain.AsKey(), "error", err)
		a.failure.Store(new(textOf(err)))
		a.end(nil)
	}
}

func (a *activation) end(pid *actor.PID) { a.stopping.Do(func() { a.onStopped(pid) }) }

// startPatience is the time for which requests wait, in their order, while a grain's start fails.
const startPatience = 250 * time.Millisecond

// isFailing reports whether requests should go back to their callers, with the cause.
func (a *activation) isFailing() bool { return a.cause() != "" && now()-a.began >= startPatience }

// open delivers the early messages after start. They wait for the grain's ClusterInit: in its
// mailbox, requests would outlast any number of failed restarts, and end without the cause.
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
		for _, message := range early {
			if _, isSignal := message.(drainSignal); isSignal || cause == "" {
				a.deliver(message)
			} else {
				a.dequeue(message)
				reject(a.cluster.ActorSystem, a.pid, message, cause)
			}
		}
	}
}

// causeBytesMax limits the text of a failure, which each rejection repeats.
const causeBytesMax = 512

// textOf describes an error, or the value of a panic. Remoting needs valid UTF-8.
func textOf(reason any) string {
	text := cmp.Or(fmt.Sprint(reason), "a panic without text")
	return strings.ToValidUTF8(text[:min(len(text), causeBytesMax)], "\uFFFD")
}

// cause returns the text of the failure, or "".
func (a *activation) cause() string {
	if text := a.failure.Load(); text != nil {
		return *text
	}
	return ""
}

// turnAge returns the time for which the present message has run, or zero.
func (a *activation) turnAge(at instant) time.Duration {
	if began := instant(a.turnBegan.Load()); began != 0 {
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
			if isTaken.Swap(true) { // by a routee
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

// newMailbox returns the mailbox that props ask for. Props have no method for it.
func newMailbox(props *actor.Props) actor.Mailbox {
	field := reflect.ValueOf(props).Elem().FieldByName("mailboxProducer")
	isKnown := field.IsValid() && field.Type() == reflect.TypeFor[actor.MailboxProducer]()
	if isKnown && !field.IsNil() {
		return (*(*actor.MailboxProducer)(field.Addr().UnsafePointer()))()
	}
	return actor.Unbounded()()
}

// countAnswers is the last sender middleware of the grain and its descendants.
func (a *activation) countAnswers(next actor.SenderFunc) actor.SenderFunc {
	return func(ctx actor.SenderContext, target *actor.PID, envelope *actor.MessageEnvelope) {
		caller := envelope.Sender
		if caller == nil && len(envelope.Header) == 0 {
			// The envelope exists only for middleware, and would hide NotInfluenceReceiveTimeout.
			a.plain.Send(target, envelope.Message)
		} else {
			next(ctx, target, envelope)
		}
		if isRouter(target) {
			a.debts.remove(target)
		} else if isRouter(caller) && !strings.HasPrefix(target.GetId(), a.name) {
			a.debts.remove(caller) // another actor answers
		}
	}
}

// includeChildren counts the answers of all descendants, because they stop with the grain.
func (a *activation) includeChildren(next actor.SpawnFunc) actor.SpawnFunc {
	return func(
		system *actor.ActorSystem, id string, props *actor.Props, parent actor.SpawnerContext,
	) (*actor.PID, error) {
		return next(system, id, props.Clone(actor.WithSenderMiddleware(a.countAnswers),
			actor.WithSpawnMiddleware(a.includeChildren)), parent)
	}
}

// awaitPID returns nil if the grain could not be spawned.
func (a *activation) awaitPID() *actor.PID {
	<-a.spawned
	return a.pid
}

// post delivers a request or a drainSignal, in order.
func (a *activation) post(message any) {
	if isAwaited(message) {
		a.awaitedRequests.Add(1)
	}
	a.mu.Lock()
	isOpen := a.isOpen
	if !isOpen {
		a.early = append(a.early, message)
	}
	a.mu.Unlock()
	if isOpen {
		a.deliver(message)
	}
}

// dequeue records that a message no longer waits, and reports whether a handover awaits its turn.
func (a *activation) dequeue(message any) bool {
	if isAwaited(message) {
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
		reject(a.cluster.ActorSystem, nil, message, a.cause())
	}
}

// drain stops the grain when it has answered its requests. It does not block: with a synchronized
// dispatcher, the grain would run on the caller's goroutine.
func (a *activation) drain(m move) {
	a.isDraining.Store(true)
	go a.post(drainSignal{m})
}

// revoke stops the grain. No further message starts in it.
func (a *activation) revoke() {
	if !a.isRevoked.Swap(true) {
		a.drain(move{})
	}
}

func (a *activation) mayRun() bool { return a.lease.isValid() && !a.isRevoked.Load() }
