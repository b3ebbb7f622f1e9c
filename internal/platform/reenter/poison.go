package reenter

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
)

// pill is the poison pill that Poison sends. An actor that has never requested a callback has no
// guard, and simply stops at the pill. A guard intercepts the pill, and replies with Touched, so
// that Poison can wait for the pending callbacks.
var pill = new(actor.PoisonPill)

// shutdownGuide is the page with instructions for the programs for which Poison is not enough.
const shutdownGuide = "docs/programming/proposing.md#graceful-shutdown"

// Poison implements raftactor.Poison.
func Poison(ctx context.Context, system *actor.ActorSystem, pid *actor.PID) error {
	if !delivery.IsLocal(system, pid) {
		return errors.New("the actor is in another actor system: call Poison there")
	}
	found, exists := system.ProcessRegistry.GetLocal(pid.Id)
	process, isActor := found.(*actor.ActorProcess)
	switch {
	case !exists:
		return nil
	case !isActor:
		return errors.New("the PID is not an actor: for a router, stop the intake, wait for " +
			"the open requests, and then call Shutdown: see " + shutdownGuide)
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
	// instances are the actor's instance at the start of the call, and all its later instances.
	// This field and the next are guarded by all.mu.
	instances []*Instance
	// lostByDescendants counts the callbacks that the actor's descendants have not run. Poison does
	// not wait for them: a child may keep requesting new callbacks, and a parent may replace its
	// children.
	lostByDescendants int
	// terminated gets the number of callbacks that have not run.
	terminated chan int
}

func (p *poisoning) run() error {
	p.begin()
	defer p.end()
	var remove func()
	p.self, remove = delivery.Callback(p.receive).Register(p.all.system, "poison")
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

// begin ends the actor's subscriptions, and registers the poisoning, so that it learns of later
// instances.
func (p *poisoning) begin() {
	all := p.all
	all.mu.Lock()
	defer all.mu.Unlock()
	all.poisonings[p.pid.Id] = append(all.poisonings[p.pid.Id], p)
	if i := all.byProcess[p.process]; i != nil && i.life.Err() == nil {
		i.unsubscribe()
		p.instances = append(p.instances, i)
	}
}

func (p *poisoning) end() {
	all, id := p.all, p.pid.Id
	all.mu.Lock()
	all.poisonings[id] = slices.DeleteFunc(all.poisonings[id], func(other *poisoning) bool {
		return other == p
	})
	if len(all.poisonings[id]) == 0 {
		delete(all.poisonings, id)
	}
	lost := p.lostByDescendants
	all.mu.Unlock()
	if lost > 0 {
		all.system.Logger().Warn("the descendants of a poisoned actor have lost callbacks",
			"actor", id, "callbacks", lost, "see", shutdownGuide)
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
		if m.Who.GetId() == p.pid.Id { // not from an actor that got a forwarded Touch
			p.drain()
		}
	case *actor.Terminated:
		p.terminated <- p.countLost()
	}
}

// countLost returns the number of callbacks that have not run. It is called after the actor's last
// turn.
func (p *poisoning) countLost() (lost int) {
	p.all.mu.Lock()
	defer p.all.mu.Unlock()
	for _, i := range p.instances {
		lost += i.pending
	}
	return lost
}

// drain makes the actor stop once its callbacks have run.
func (p *poisoning) drain() {
	i := p.all.get(p.process)
	if i == nil || !i.isAlive() {
		p.process.Stop(p.pid)
		return
	}
	i.isDraining = true
	context.AfterFunc(i.life, p.sendPill) // after a restart, poison the next instance
	i.unsubscribe()
	i.stopIfDrained()
}

// reportStart passes a new instance to the poisonings of its actor. The caller holds mu.
func (all *instances) reportStart(i *Instance) {
	for _, p := range all.poisonings[i.self.Id] {
		if p.process == i.process {
			p.instances = append(p.instances, i)
		}
	}
}

// reportStop is called when an instance stops. If Poison is in progress for an ancestor of the
// actor, reportStop adds the instance's pending callbacks to that call's count of lost callbacks.
// The ID of a child begins with the ID of its parent. The caller holds mu, and runs in the actor's
// turn.
func (all *instances) reportStop(i *Instance) {
	if hasEndedBefore := i.life.Err() != nil && !i.isStopping(); hasEndedBefore {
		return
	}
	id := i.self.Id
	for end := strings.LastIndex(id, "/"); end > 0; end = strings.LastIndex(id[:end], "/") {
		for _, p := range all.poisonings[id[:end]] {
			p.lostByDescendants += i.pending
		}
	}
}

// stopIfDrained stops a draining actor that has no pending callbacks. It is called after each
// callback. The stop is postponed after a failure, because it must not overtake the supervisor's
// Restart, which would revive the actor.
func (i *Instance) stopIfDrained() {
	switch {
	case !i.isDraining || i.pending > 0:
	case i.hasFailed():
		i.postpone(i.whileAlive(i.stopIfDrained))
	default:
		i.ctx.Stop(i.ctx.Self())
	}
}
