package reenter

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// wakeUpTurnsMax limits the turns that share a wake-up, and so those that it can wake too early.
const wakeUpTurnsMax = 32

// A wakeUp leads to turns of an actor. It is a system message for the actor's guard, or else has a
// future.
type wakeUp struct {
	instance *Instance
	// process and pid are those of the actor, or of the future.
	process actor.Process
	pid     *actor.PID
	// reenter is nil without a future, whose type depends on Proto.Actor's version.
	reenter func(func(any, error))
	// isClaimed is set by the goroutine that completes the wake-up for a callback.
	isClaimed atomic.Bool

	// The actor's turns own the rest.

	// turns counts the calls of add.
	turns int
	// queue has the turns for the guard, from next on. It begins in room.
	queue     []queuedTurn
	room      [1]queuedTurn
	next      int
	isRunning bool
}

// A task is the work of one turn.
type task interface{ call() }

// A queuedTurn has the message, with its sender and headers, that its task sees.
type queuedTurn struct {
	task    task
	message any
}

// newWakeUp takes a future out of the actor system's registry at once. No message is ever sent to
// it, and a wake-up that is not needed any more is then mere garbage.
func (i *Instance) newWakeUp() *wakeUp {
	if i.message != nil {
		w := &wakeUp{instance: i, process: i.process, pid: i.ctx.Self()}
		w.queue = w.room[:0]
		return w
	}
	future, registry := actor.NewFuture(i.system, -1), i.system.ProcessRegistry
	process, _ := registry.GetLocal(future.PID().Id)
	registry.Remove(future.PID())
	reenter := func(turn func(any, error)) { i.ctx.ReenterAfter(future, turn) }
	return &wakeUp{instance: i, process: process, pid: future.PID(), reenter: reenter}
}

// add has a task called after complete, with the present message and sender.
func (w *wakeUp) add(t task) {
	w.turns++
	if w.reenter != nil {
		w.reenter(func(any, error) { t.call() })
	} else {
		w.queue = append(w.queue, queuedTurn{t, *w.instance.message})
	}
}

func (w *wakeUp) hasRoom() bool { return w.turns < wakeUpTurnsMax && !w.isClaimed.Load() }

// complete may run the turns on the caller's goroutine, depending on the actor's dispatcher.
func (w *wakeUp) complete() {
	if w.reenter != nil {
		w.process.Stop(w.pid)
	} else {
		w.process.SendSystemMessage(w.pid, w)
	}
}

// run calls the queued tasks, and those that they add. After a panic, the rest runs later.
func (w *wakeUp) run() {
	w.isRunning = true
	defer func() {
		if w.isRunning = false; len(w.queue) > 0 {
			w.complete()
		}
	}()
	for len(w.queue) > 0 {
		turn := w.queue[w.next]
		w.queue[w.next] = queuedTurn{}
		if w.next++; w.next == len(w.queue) {
			w.queue, w.next = w.queue[:0], 0
		}
		*w.instance.message = turn.message
		turn.task.call()
	}
	*w.instance.message = nil
}
