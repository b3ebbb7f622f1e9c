package reenter

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// wakeUpTurnsMax limits the turns that share a wake-up, and so those that it can wake too early.
const wakeUpTurnsMax = 32

// A wakeUp is a future that leads to turns of an actor.
type wakeUp struct {
	instance *Instance
	// reenter calls ReenterAfter with the future, whose type depends on Proto.Actor's version.
	reenter func(func(any, error))
	pid     *actor.PID
	process actor.Process
	// isClaimed is set by the goroutine that completes the future for a callback.
	isClaimed atomic.Bool

	// The actor's turns own the rest.

	// turns counts the calls of add.
	turns int
	// queue has the turns that share a continuation, from next on.
	queue           []queuedTurn
	next            int
	hasContinuation bool
}

// A task is the work of one turn.
type task interface{ call() }

// A queuedTurn has the message, with its sender and headers, that its task sees.
type queuedTurn struct {
	task    task
	message any
}

// newWakeUp takes its future out of the actor system's registry at once. No message is ever sent to
// it, and a wake-up that is not needed any more is then mere garbage.
func (i *Instance) newWakeUp() *wakeUp {
	future, registry := actor.NewFuture(i.system, -1), i.system.ProcessRegistry
	process, _ := registry.GetLocal(future.PID().Id)
	registry.Remove(future.PID())
	reenter := func(turn func(any, error)) { i.ctx.ReenterAfter(future, turn) }
	return &wakeUp{instance: i, reenter: reenter, pid: future.PID(), process: process}
}

// add has a task called after complete, with the present message and sender.
func (w *wakeUp) add(t task) {
	w.turns++
	message := w.instance.message
	if message == nil {
		w.reenter(func(any, error) { t.call() })
		return
	}
	w.queue = append(w.queue, queuedTurn{t, *message})
	if !w.hasContinuation {
		w.hasContinuation = true
		w.reenter(w.run)
	}
}

// run calls the queued tasks, and those that they add. After a panic, the rest gets a new
// continuation.
func (w *wakeUp) run(any, error) {
	defer func() {
		if w.hasContinuation = len(w.queue) > 0; w.hasContinuation {
			again := w.instance.newWakeUp() // a synchronized dispatcher has the own future locked
			again.complete()
			again.reenter(w.run)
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
}

func (w *wakeUp) hasRoom() bool { return w.turns < wakeUpTurnsMax && !w.isClaimed.Load() }

// complete may run the turns on the caller's goroutine, depending on the actor's dispatcher.
func (w *wakeUp) complete() { w.process.Stop(w.pid) }
