package raftcluster

import (
	"cmp"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/reenter"
)

// A gate stands between a grain's mailbox and its actor. It checks the lease before each message.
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
	// move is the zero value while the grain stays. backlog counts the messages that were in the
	// mailbox at its beginning, and have not run.
	move    move
	backlog int
	// isStarting: no message of the mailbox has begun since the last start or restart.
	isStarting bool
	// isOpen: the activation knows that the grain has started, or stops.
	isOpen bool
	// haltedSince is the beginning of a stop or a restart, which waits for the children, or zero.
	haltedSince instant
	// isSystemTurn: the present message is a system message.
	isSystemTurn bool
	// hasMissedStart: the lease ended before the actor had got Started and ClusterInit.
	hasMissedStart bool
	// watchers are those of the actor, for a stop that Proto.Actor does not finish.
	watchers    actor.PIDSet
	isDiscarded bool
}

// RegisterHandlers implements [actor.Mailbox].
func (g *gate) RegisterHandlers(invoker actor.MessageInvoker, dispatcher actor.Dispatcher) {
	g.invoker, g.ctx = invoker, invoker.(actor.Context)
	g.kind.Inc()
	g.Mailbox.RegisterHandlers(g, dispatcher)
}

// isFor reports whether the gate is the mailbox of an actor. With a router's Props it is not.
func (g *gate) isFor(pid *actor.PID) bool { return g.ctx != nil && g.ctx.Self().Id == pid.GetId() }

// InvokeUserMessage implements [actor.MessageInvoker].
func (g *gate) InvokeUserMessage(message any) {
	async.GrowStack()
	a := g.activation
	g.backlog--
	isTurnAwaited := a.dequeue(message)
	request, _ := message.(*actor.MessageEnvelope)
	caller, isNew := timing{}, isRequest(request)
	if isNew {
		caller = timingOf(request, a.cluster)
	}
	if g.isStopping || isNew && g.move.leavesToSuccessor(caller) || !a.mayRun() {
		reject(a.cluster.ActorSystem, g.ctx.Self(), message, a.cause())
		return
	}
	began := now()
	if isNew {
		// If the grain forwards the request, it has run, and no other gate may reject it.
		delete(request.Header, destinationHeader)
		delete(request.Header, awaitedHeader)
		a.debts.add(request.Sender, began+caller.left)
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

// RefuseUserMessage implements [reenter.Refuser]. The caller turns to the next activation.
func (g *gate) RefuseUserMessage(message any) {
	g.backlog--
	g.activation.dequeue(message)
	reject(g.activation.cluster.ActorSystem, g.ctx.Self(), message, g.activation.cause())
}

// checkUnqueued is receiver middleware for the messages that pass no mailbox: Proto.Actor delivers
// ClusterInit, the Started of a restart and the stash in the turn of one system message.
func (g *gate) checkUnqueued(next actor.ReceiverFunc) actor.ReceiverFunc {
	return func(ctx actor.ReceiverContext, envelope *actor.MessageEnvelope) {
		if _, ok := envelope.Message.(*actor.Started); ok && g.isFor(ctx.Self()) {
			g.haltedSince = 0
		}
		switch {
		case !g.isFor(ctx.Self()): // the activation fails
		case g.hasMissedStart: // in its stop, it might save a state that it has never loaded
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
	g.activation.turnBegan.Store(int64(cmp.Or(g.haltedSince, now())))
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
	case *actor.Terminated: // a stopping actor waits for those of its children
		if !mayRun {
			g.stop()
		}
		if isRouter(m.Who) {
			g.activation.debts.cancel(m.Who)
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
		g.haltedSince = now()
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
		g.haltedSince = instant(g.activation.turnBegan.Load())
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
		if g.activation.lastPanic.Store(new(textOf(reason))); g.isStarting {
			g.activation.failure.Store(g.activation.lastPanic.Load())
		} else if caller := actor.UnwrapEnvelopeSender(message); isRouter(caller) {
			g.activation.debts.remove(caller)
		}
		g.invoker.EscalateFailure(reason, message)
		return
	}
	// The supervisor would restart the grain.
	g.ctx.Logger().Error("a grain panicked while it stopped", "grain", g.ctx.Self().Id,
		"reason", reason)
	for _, child := range g.ctx.Children() {
		g.ctx.Stop(child)
	}
	g.discard()
}

// drain stops the grain, or looks again later if it has work, and time for it.
func (g *gate) drain(m move, mayRun bool) {
	waiting := g.UserMessageCount()
	if !g.move.hasBegun() {
		g.move, g.backlog = m, waiting
	}
	// A grain that sends messages to itself may never have an empty mailbox.
	hasMessages := waiting > 0 && (g.backlog > 0 || m.age() < m.timeout/4)
	hasWork := hasMessages || g.activation.debts.isAnyDue()
	if mayRun && !g.isStopping && hasWork && m.age() < m.workTime() {
		g.watchCallers()
		time.AfterFunc(min(max(m.age()/8, pollPause), tick), func() { g.activation.drain(m) })
	} else {
		g.stop()
	}
}

// watchCallers finds the answers that have taken another way, such as those from a goroutine. Most
// answers come without that.
func (g *gate) watchCallers() {
	if g.move.age() < tick {
		return
	}
	for _, caller := range g.activation.debts.unwatched() {
		sendSystemMessage(g.ctx.ActorSystem(), caller, &actor.Watch{Watcher: g.ctx.Self()})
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

// discard ends the actor without a further call of the program.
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
	if !g.isStopping { // otherwise the actor answers at once
		g.watchers.Add(m.Watcher)
	}
	g.invoker.InvokeSystemMessage(m)
}

func (g *gate) sendTerminated(watcher *actor.PID) {
	sendSystemMessage(g.ctx.ActorSystem(), watcher, &actor.Terminated{Who: g.ctx.Self()})
}

func (g *gate) finishIfRemoved() {
	if _, exists := g.ctx.ActorSystem().ProcessRegistry.GetLocal(g.ctx.Self().Id); exists ||
		g.hasStopped {
		return
	}
	g.hasStopped = true
	g.kind.Dec()
	g.PostSystemMessage(&actor.ResumeMailbox{}) // after a failure, so that the rest is rejected
	g.activation.end(g.ctx.Self())
}
