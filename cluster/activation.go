package raftcluster

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
)

// An activation is one copy of a grain. All methods are safe for concurrent use.
type activation struct {
	cluster *cluster.Cluster
	grain   *cluster.ClusterIdentity
	// name is the ID of the grain's PID, and the beginning of those of its children.
	name  string
	token Token
	lease *lease
	// onStopped is called once, after the last message.
	onStopped func()

	isRevoked atomic.Bool
	// unanswered counts the requests that the grain has begun, and that neither it nor a child has
	// answered or forwarded to another actor.
	unanswered atomic.Int64

	// spawned is closed when mailbox and pid are final. pid is nil after a failure.
	spawned chan struct{}
	mailbox actor.Mailbox
	pid     *actor.PID

	mu sync.Mutex
	// early has the requests and drain signals from before isOpen. Both are guarded by mu.
	early  []any
	isOpen bool
}

// A drainSignal is a system message that has the gate stop a grain as soon as it may.
type drainSignal struct{}

func newActivation(
	c *cluster.Cluster, to destination, token Token, l *lease, onStopped func(),
) *activation {
	grain := cluster.NewClusterIdentity(to.identity, to.kind)
	return &activation{
		cluster: c, grain: grain, token: token, lease: l,
		name:      "grain/" + grain.AsKey() + "$" + strconv.FormatUint(uint64(token), 10),
		onStopped: sync.OnceFunc(onStopped), spawned: make(chan struct{}),
	}
}

// start spawns the grain, and delivers the early messages.
func (a *activation) start() {
	if err := a.spawn(); err != nil {
		a.cluster.Logger().Error("activation failed", "grain", a.grain.AsKey(), "error", err)
		a.onStopped()
	}
	close(a.spawned)
	for {
		a.mu.Lock()
		early := a.early
		a.early, a.isOpen = nil, len(early) == 0
		a.mu.Unlock()
		if len(early) == 0 {
			return
		}
		for _, message := range early {
			a.deliver(message)
		}
	}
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

func (a *activation) countAnswers(next actor.SenderFunc) actor.SenderFunc {
	return func(ctx actor.SenderContext, target *actor.PID, envelope *actor.MessageEnvelope) {
		isAnswer := isRouter(target) || isRouter(envelope.Sender) && target.GetId() != hostName &&
			!strings.HasPrefix(target.GetId(), a.name)
		next(ctx, target, envelope)
		if isAnswer && a.unanswered.Add(-1) < 0 { // another grain has forwarded the request
			a.unanswered.Add(1)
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

func (a *activation) deliver(message any) {
	switch _, isSignal := message.(drainSignal); {
	case a.pid != nil && isSignal:
		a.mailbox.PostSystemMessage(message)
	case a.pid != nil:
		a.mailbox.PostUserMessage(message)
	case !isSignal:
		reject(a.cluster.ActorSystem, nil, message)
	}
}

// drain stops the grain when it has answered its requests. It does not block: with a synchronized
// dispatcher, the grain would run on the caller's goroutine.
func (a *activation) drain() { go a.post(drainSignal{}) }

// revoke stops the grain. No further message starts in it.
func (a *activation) revoke() {
	if !a.isRevoked.Swap(true) {
		a.drain()
	}
}

func (a *activation) mayRun() bool { return a.lease.isValid() && !a.isRevoked.Load() }
