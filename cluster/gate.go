package raftcluster

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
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
	lastRequest, drainingSince         instant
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
	envelope, _ := message.(*actor.MessageEnvelope)
	isRequest := envelope != nil && envelope.GetHeader(destinationHeader) != ""
	isLate := isRequest && g.drainingSince != 0 && now()-g.drainingSince > drainPatience
	if g.isStopping || isLate || !g.activation.mayRun() {
		reject(g.ctx.ActorSystem(), g.ctx.Self(), message)
		return
	}
	if isRequest {
		// If the grain forwards the request, it has run, and no other gate may reject it.
		delete(envelope.Header, destinationHeader)
		g.activation.unanswered.Add(1)
		g.lastRequest = now()
	}
	g.isSystemTurn = false
	g.invoker.InvokeUserMessage(message)
}

// checkUnqueued is receiver middleware for the messages that pass no mailbox: Proto.Actor delivers
// ClusterInit, the Started of a restart and the stash in the turn of one system message.
func (g *gate) checkUnqueued(next actor.ReceiverFunc) actor.ReceiverFunc {
	return func(ctx actor.ReceiverContext, envelope *actor.MessageEnvelope) {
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
	switch m := message.(type) {
	case drainSignal:
		g.drain(mayRun)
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
		if !g.hasStopped {
			g.invoker.InvokeSystemMessage(message)
		}
	default:
		if !mayRun {
			g.stop()
		} else if !g.isStopping {
			g.hasStarted = true
			g.invoker.InvokeSystemMessage(message)
		}
	}
	if g.isStopping {
		g.finishIfRemoved()
	}
}

// EscalateFailure implements [actor.MessageInvoker].
func (g *gate) EscalateFailure(reason, message any) {
	if !g.isStopping {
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

func (g *gate) drain(mayRun bool) {
	if g.drainingSince == 0 {
		g.drainingSince = now()
	}
	// Some requests are never answered. Meanwhile, the next ones must not time out.
	grace := g.activation.cluster.Config.RequestTimeoutTime / 2
	owesAnswer := g.activation.unanswered.Load() > 0 && now()-g.lastRequest < grace
	hasMessages := g.UserMessageCount() > 0 && now()-g.drainingSince < grace
	if mayRun && !g.isStopping && (owesAnswer || hasMessages) {
		time.AfterFunc(pollPause, g.activation.drain)
	} else {
		g.stop()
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
	process, _ := g.ctx.ActorSystem().ProcessRegistry.Get(watcher)
	process.SendSystemMessage(watcher, &actor.Terminated{Who: g.ctx.Self()})
}

func (g *gate) finishIfRemoved() {
	if _, exists := g.ctx.ActorSystem().ProcessRegistry.GetLocal(g.ctx.Self().Id); exists ||
		g.hasStopped {
		return
	}
	g.hasStopped = true
	g.kind.Dec()
	g.activation.onStopped()
	g.PostSystemMessage(&actor.ResumeMailbox{}) // after a failure, so that the rest is rejected
}
