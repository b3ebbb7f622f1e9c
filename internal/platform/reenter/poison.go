package reenter

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/async"
)

// pill stops an actor that has no guard, and so has never asked for a callback. A guard answers it
// instead, as an actor answers a Touch.
var pill = new(actor.PoisonPill)

// Poison implements raftactor.Poison.
func Poison(ctx context.Context, system *actor.ActorSystem, pid *actor.PID) error {
	if !async.IsLocal(system, pid) {
		return errors.New("the actor is in another actor system: call Poison there")
	}
	found, exists := system.ProcessRegistry.GetLocal(pid.Id)
	process, isActor := found.(*actor.ActorProcess)
	switch {
	case !exists:
		return nil
	case !isActor:
		return errors.New("the PID is that of no actor: for a router, call Poison for each routee")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p := &poisoning{
		ctx: ctx, all: sharedInstances.Of(system), pid: pid, process: process,
		terminated: make(chan int, 1),
	}
	return p.run()
}

// A poisoning is one call of [Poison].
type poisoning struct {
	ctx     context.Context
	all     *instances
	pid     *actor.PID
	process *actor.ActorProcess
	// self gets the actor's answer to the pill, and its Terminated, both in the actor's turns.
	self *actor.PID
	// instances are the one at the start, and those that have reached the pill. The actor's turns
	// own it from then on.
	instances []*Instance
	// terminated gets the number of callbacks that have not run.
	terminated chan int
}

func (p *poisoning) run() error {
	if i := p.all.get(p.process); i != nil && i.life.Err() == nil {
		i.unsubscribe()
		p.instances = append(p.instances, i)
	}
	var remove func()
	p.self, remove = async.Callback(p.receive).Register(p.all.system, "poison")
	defer remove()
	p.process.SendSystemMessage(p.pid, &actor.Watch{Watcher: p.self})
	go p.sendPill() // a bounded mailbox may block
	select {
	case lost := <-p.terminated:
		if lost > 0 {
			return fmt.Errorf("the actor has failed or stopped before %d of its callbacks", lost)
		}
		return nil
	case <-p.ctx.Done():
		p.process.Stop(p.pid)
		return fmt.Errorf("the actor is stopped before the end of its messages and callbacks: %w",
			p.ctx.Err())
	}
}

func (p *poisoning) sendPill() {
	envelope := &actor.MessageEnvelope{Message: pill, Sender: p.self}
	if invoker, _ := mailboxFields(p.process); invoker == nil {
		envelope.Message = &actor.Touch{}
	}
	if p.ctx.Err() == nil {
		p.process.SendUserMessage(p.pid, envelope)
	}
}

func (p *poisoning) receive(message any, _ *actor.PID) {
	switch m := message.(type) {
	case *actor.Touched:
		if m.Who.GetId() == p.pid.Id { // the actor may have forwarded a Touch
			p.drain()
		}
	case *actor.Terminated:
		lost := 0
		for _, i := range p.instances {
			lost += i.pending
		}
		p.terminated <- lost
	}
}

// drain has the actor stop after its callbacks.
func (p *poisoning) drain() {
	i := p.all.get(p.process)
	if i == nil || !i.isAlive() {
		p.process.Stop(p.pid)
		return
	}
	i.isDraining = true
	if !slices.Contains(p.instances, i) {
		p.instances = append(p.instances, i)
	}
	context.AfterFunc(i.life, p.sendPill) // to the next instance, after a restart
	i.unsubscribe()
	i.stopIfDrained()
}

// stopIfDrained follows each callback. A Stop must not overtake the supervisor's Restart, which
// would revive the actor.
func (i *Instance) stopIfDrained() {
	switch {
	case !i.isDraining || i.pending > 0:
	case i.hasFailed():
		i.postpone(i.whileAlive(i.stopIfDrained))
	default:
		i.ctx.Stop(i.ctx.Self())
	}
}
