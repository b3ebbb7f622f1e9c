package reenter

import (
	"reflect"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/private"
)

// A guard sits between a Proto.Actor mailbox and its actor, and sees what no API shows: a panic as
// soon as it happens, and the poison pill of [Poison] before the actor would stop for it. A guard
// lasts as long as the actor, and only the actor's turns use it.
type guard struct {
	actor.MessageInvoker
	// suspended points to the mailbox's private flag that it is suspended. Any goroutine may read it.
	suspended *atomic.Int32
	// instance is the actor's latest instance.
	instance *Instance
	// isDraining reports that the poison pill has arrived.
	isDraining bool
}

// installGuard gives the actor of an instance a guard, unless it has one. It returns nil if the
// actor's mailbox is not Proto.Actor's.
func installGuard(i *Instance) *guard {
	invoker, suspended := mailboxFields(i.process)
	if invoker == nil || suspended == nil || *invoker == nil { // nil before the actor's start
		return nil
	}
	g, ok := (*invoker).(*guard)
	if !ok {
		g = &guard{MessageInvoker: *invoker, suspended: suspended}
		*invoker = g // no race: only the actor's turns read the field
	}
	g.instance = i
	return g
}

func (g *guard) isSuspended() bool { return g != nil && g.suspended.Load() != 0 }

// EscalateFailure implements [actor.MessageInvoker].
func (g *guard) EscalateFailure(reason, message any) {
	g.instance.hasPanicked = true
	g.MessageInvoker.EscalateFailure(reason, message)
}

// InvokeSystemMessage runs the turns of a *wakeUp, and passes other messages on. It also ends a
// failed instance when its Restart arrives, because a custom supervisor need not publish an event
// for the restart.
func (g *guard) InvokeSystemMessage(message any) {
	if w, isWakeUp := message.(*wakeUp); isWakeUp {
		w.run()
		return
	}
	if _, isRestart := message.(*actor.Restart); isRestart && g.isSuspended() {
		g.instance.end()
	}
	g.MessageInvoker.InvokeSystemMessage(message)
}

// A Refuser is a mailbox invoker that can reject a message in a more useful way than sending it to
// the dead letters.
type Refuser interface {
	// RefuseUserMessage takes the place of InvokeUserMessage if the actor must not get the message.
	RefuseUserMessage(message any)
}

// InvokeUserMessage withholds the poison pill, and all messages after it, from the actor.
func (g *guard) InvokeUserMessage(message any) {
	envelope, hasEnvelope := message.(*actor.MessageEnvelope)
	switch i := g.instance; {
	case hasEnvelope && envelope.Message == pill:
		g.isDraining = true
		delivery.Post(i.system, envelope.Sender, &actor.Touched{Who: i.ctx.Self()})
	case g.isDraining && !i.isStopping():
		if r, ok := g.MessageInvoker.(Refuser); ok {
			r.RefuseUserMessage(message)
		} else {
			i.system.DeadLetter.SendUserMessage(i.ctx.Self(), message)
		}
	default:
		g.MessageInvoker.InvokeUserMessage(message)
	}
}

// mailboxFields returns private fields of Proto.Actor's mailbox, even if other mailboxes wrap it.
// It returns nil for any other mailbox.
func mailboxFields(process *actor.ActorProcess) (*actor.MessageInvoker, *atomic.Int32) {
	const wrappersMax = 8
	holder := reflect.ValueOf(process).Elem()
	for range wrappersMax {
		if holder = mailboxIn(holder); holder.Kind() != reflect.Struct {
			break
		}
		if holder.Type() == standardMailbox {
			return private.Field[actor.MessageInvoker](holder, "invoker"),
				private.Flag(holder, "suspended")
		}
	}
	return nil, nil
}

var standardMailbox = reflect.TypeOf(actor.Unbounded()()).Elem()

// mailboxIn returns the first mailbox among the fields of a struct, or the zero value.
func mailboxIn(holder reflect.Value) reflect.Value {
	for k := range holder.NumField() {
		if field := holder.Field(k); field.Type() == reflect.TypeFor[actor.Mailbox]() {
			return reflect.Indirect(field.Elem())
		}
	}
	return reflect.Value{}
}
