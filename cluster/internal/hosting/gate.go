package hosting

import (
	"cmp"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/reenter"
)

// A gate sits between a grain's mailbox and its actor, and checks the lease before each message.
// Unlike middleware, it also sees the continuations of ReenterAfter, and the messages that are left
// when the actor has stopped.
type gate struct {
	actor.Mailbox
	activation *activation
	kind       *cluster.ActivatedKind

	// The fields below are owned by the mailbox's goroutine.
	invoker                            actor.MessageInvoker
	ctx                                actor.Context
	hasStarted, isStopping, hasStopped bool
	// move is the zero value until the grain's shard begins to move. backlog counts the messages
	// that were in the mailbox when the move began, and have not run yet.
	move    move
	backlog int
	// isStarting is true from a start or restart until the first user message from the mailbox.
	isStarting bool
	// isOpen is true once the gate has closed the activation's started channel.
	isOpen bool
	// haltedSince is the instant at which a stop or a restart began, or zero. Both wait for the
	// children, and so may span several messages.
	haltedSince clock.Instant
	// isSystemTurn is true while the current message is a system message.
	isSystemTurn bool
	// hasMissedStart is true if the lease ended before the actor had received Started and
	// ClusterInit.
	hasMissedStart bool
	// watchers lists the actor's watchers. If the gate discards the actor, Proto.Actor does not
	// notify them, so the gate does.
	watchers    actor.PIDSet
	isDiscarded bool
}

// RegisterHandlers implements [actor.Mailbox].
func (g *gate) RegisterHandlers(invoker actor.MessageInvoker, dispatcher actor.Dispatcher) {
	g.invoker, g.ctx = invoker, invoker.(actor.Context)
	g.kind.Inc()
	g.Mailbox.RegisterHandlers(g, dispatcher)
}

// isFor reports whether the gate is the mailbox of the actor pid. That is not the case if the
// kind's Props spawn a router.
func (g *gate) isFor(pid *actor.PID) bool { return g.ctx != nil && g.ctx.Self().Id == pid.GetId() }

// InvokeUserMessage implements [actor.MessageInvoker].
func (g *gate) InvokeUserMessage(message any) {
	async.GrowStack()
	a := g.activation
	g.backlog--
	isTurnAwaited := a.dequeue(message)
	request, _ := message.(*actor.MessageEnvelope)
	caller, isNew := routing.Timing{}, routing.IsRequest(request)
	if isNew {
		caller = routing.TimingOf(request, a.cluster)
	}
	if g.isStopping || isNew && g.move.leavesToSuccessor(caller) || !a.mayRun() {
		routing.Reject(a.cluster.ActorSystem, g.ctx.Self(), message, a.cause())
		return
	}
	began := clock.Now()
	if isNew {
		// Remove the headers. The request now counts as having run, so if the grain forwards it, no
		// other gate may reject it as not delivered.
		delete(request.Header, routing.DestinationHeader)
		delete(request.Header, routing.AwaitedHeader)
		a.unanswered.add(request.Sender, began+caller.Left)
		a.hasServed.Store(true)
	}
	if g.isStarting {
		g.isStarting = false
		a.failure.Store(nil)
	}
	g.isSystemTurn = false
	a.turnBegan.Store(int64(began))
	a.chains.RunTurn(isTurnAwaited, func() { g.invoker.InvokeUserMessage(message) })
	a.turnBegan.Store(0)
}

var _ reenter.Refuser = (*gate)(nil)

// RefuseUserMessage implements [reenter.Refuser]. It rejects the request, so that the caller
// retries at the next activation.
func (g *gate) RefuseUserMessage(message any) {
	g.backlog--
	g.activation.dequeue(message)
	routing.Reject(g.activation.cluster.ActorSystem, g.ctx.Self(), message, g.activation.cause())
}

// checkUnqueued is receiver middleware that checks the lease for the messages that bypass the
// mailbox. Proto.Actor delivers ClusterInit, the Started of a restart, and stashed messages
// directly, while it handles one system message.
func (g *gate) checkUnqueued(next actor.ReceiverFunc) actor.ReceiverFunc {
	return func(ctx actor.ReceiverContext, envelope *actor.MessageEnvelope) {
		if _, ok := envelope.Message.(*actor.Started); ok && g.isFor(ctx.Self()) {
			g.haltedSince = 0
		}
		switch {
		case !g.isFor(ctx.Self()): // a routee: the activation is going to fail
		case g.hasMissedStart: // the actor might save a state that it never loaded
		case !g.isSystemTurn || g.isStopping || g.activation.mayRun():
			next(ctx, envelope)
		default:
			switch envelope.Message.(type) {
			case *actor.Started, *cluster.ClusterInit:
				g.hasMissedStart = true
			}
		}
	}
}

// InvokeSystemMessage implements [actor.MessageInvoker].
func (g *gate) InvokeSystemMessage(message any) {
	g.isSystemTurn = true
	mayRun := g.activation.mayRun()
	g.activation.turnBegan.Store(int64(cmp.Or(g.haltedSince, clock.Now())))
	switch m := message.(type) {
	case drainSignal:
		g.drain(m.move, mayRun)
	case *actor.Stop:
		g.stop()
	case *actor.Watch:
		g.watch(m)
	case *actor.Unwatch:
		g.watchers.Remove(m.Watcher)
		g.invoker.InvokeSystemMessage(message)
	case *actor.Terminated: // a stopping actor must still learn that its children have stopped
		if !mayRun {
			g.stop()
		}
		if routing.IsRouter(m.Who) {
			g.activation.unanswered.cancel(m.Who)
		} else if !g.hasStopped {
			g.invoker.InvokeSystemMessage(message)
		}
	default:
		if !mayRun {
			g.stop()
		} else if !g.isStopping {
			g.invoke(message)
		}
	}
	if g.isStopping {
		g.finishIfRemoved()
	}
	g.endTurn()
}

// invoke passes a start, a restart, a child's failure or a continuation to the actor.
func (g *gate) invoke(message any) {
	_, isRestart := message.(*actor.Restart)
	g.isStarting, g.hasStarted = g.isStarting || isRestart || !g.hasStarted, true
	if isRestart {
		g.haltedSince = clock.Now()
	}
	a := g.activation
	isTurnAwaited := a.awaitedRequests.Load() > 0
	a.chains.RunTurn(isTurnAwaited, func() { g.invoker.InvokeSystemMessage(message) })
	if isRestart {
		a.failure.Store(nil)
	}
}

func (g *gate) endTurn() {
	if g.isStopping && g.haltedSince == 0 {
		g.haltedSince = clock.Instant(g.activation.turnBegan.Load())
	}
	g.activation.turnBegan.Store(int64(g.haltedSince))
	if !g.isOpen && (g.isStopping || g.activation.cause() == "") {
		g.isOpen = true
		close(g.activation.started)
	}
}

// EscalateFailure implements [actor.MessageInvoker].
func (g *gate) EscalateFailure(reason, message any) {
	defer g.endTurn()
	if !g.isStopping {
		if g.activation.lastPanic.Store(new(routing.CauseText(reason))); g.isStarting {
			g.activation.failure.Store(g.activation.lastPanic.Load())
		} else if caller := actor.UnwrapEnvelopeSender(message); routing.IsRouter(caller) {
			g.activation.unanswered.remove(caller)
		}
		g.invoker.EscalateFailure(reason, message)
		return
	}
	// Do not escalate the failure, or the supervisor would restart the stopping grain.
	g.ctx.Logger().Error("a grain panicked while it stopped", "grain", g.ctx.Self().Id,
		"reason", reason)
	for _, child := range g.ctx.Children() {
		g.ctx.Stop(child)
	}
	g.discard()
}

// drain stops the grain. If the grain still has work and the move has time left, drain schedules
// another check instead.
func (g *gate) drain(m move, mayRun bool) {
	waiting := g.UserMessageCount()
	if !g.move.hasBegun() {
		g.move, g.backlog = m, waiting
	}
	// A grain that sends messages to itself may never have an empty mailbox. Messages that arrive
	// after the move began therefore delay it only for a quarter of the timeout.
	hasMessages := waiting > 0 && (g.backlog > 0 || m.age() < m.timeout/4)
	hasWork := hasMessages || g.activation.unanswered.isAnyDue()
	if mayRun && !g.isStopping && hasWork && m.age() < m.workTime() {
		g.watchCallers()
		time.AfterFunc(min(max(m.age()/8, clock.PollPause), clock.Tick), func() {
			g.activation.drain(m)
		})
	} else {
		g.stop()
	}
}

// watchCallers watches the callers of unanswered requests, to learn when they stop waiting. This
// detects the replies that bypass countAnswers, such as replies from a goroutine. Most replies pass
// through countAnswers, so watching begins only once the move is a tick old.
func (g *gate) watchCallers() {
	if g.move.age() < clock.Tick {
		return
	}
	for _, caller := range g.activation.unanswered.unwatched() {
		routing.SendSystemMessage(g.ctx.ActorSystem(), caller, &actor.Watch{Watcher: g.ctx.Self()})
	}
}

func (g *gate) stop() {
	switch {
	case g.isStopping:
	case g.hasStarted:
		g.isStopping = true
		g.invoker.InvokeSystemMessage(&actor.Stop{})
		g.finishIfRemoved()
	default:
		g.isStopping = true
		g.discard()
	}
}

// discard removes the actor without running any more of the application's code.
func (g *gate) discard() {
	g.isDiscarded = true
	g.ctx.ActorSystem().ProcessRegistry.Remove(g.ctx.Self())
	g.finishIfRemoved()
	g.watchers.ForEach(func(_ int, watcher *actor.PID) { g.sendTerminated(watcher) })
	g.watchers.Clear()
}

func (g *gate) watch(m *actor.Watch) {
	if g.isDiscarded {
		g.sendTerminated(m.Watcher)
		return
	}
	if !g.isStopping { // a stopping actor answers a Watch at once
		g.watchers.Add(m.Watcher)
	}
	g.invoker.InvokeSystemMessage(m)
}

func (g *gate) sendTerminated(watcher *actor.PID) {
	routing.SendSystemMessage(g.ctx.ActorSystem(), watcher, &actor.Terminated{Who: g.ctx.Self()})
}

func (g *gate) finishIfRemoved() {
	if _, exists := g.ctx.ActorSystem().ProcessRegistry.GetLocal(g.ctx.Self().Id); exists ||
		g.hasStopped {
		return
	}
	g.hasStopped = true
	g.kind.Dec()
	// A failure has suspended the mailbox. Resume it, so that the remaining messages are rejected.
	g.PostSystemMessage(&actor.ResumeMailbox{})
	g.activation.end(g.ctx.Self())
}
