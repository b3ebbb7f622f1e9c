package reenter

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/retry"
)

// A panic suspends the actor's mailbox until its supervisor decides. But this package's callbacks
// arrive as system messages, which a suspended mailbox still delivers, and the request to suspend
// queues after them. Each callback therefore first checks whether the instance has failed. If it
// has, the code in this file postpones the callback.

// resumePauseMax limits the time between two checks of a suspended mailbox.
const resumePauseMax = 64 * time.Millisecond

func (i *Instance) hasFailed() bool {
	return i.resumed != nil || i.hasPanicked || i.guard.isSuspended()
}

// postpone schedules a turn of a failed instance to be repeated if the supervisor resumes the
// instance.
func (i *Instance) postpone(turn task) {
	if i.resumed == nil {
		i.resumed = i.newWakeUp()
		i.awaitSupervisor()
	}
	i.resumed.add(turn)
}

// awaitSupervisor arranges for the postponed turns to run once the supervisor has resumed the actor
// after all panics so far.
func (i *Instance) awaitSupervisor() {
	i.hasPanicked = false
	w := i.await(func() {
		if i.hasPanicked || i.guard.isSuspended() {
			i.awaitSupervisor()
			return
		}
		resumed := i.resumed
		i.resumed = nil
		resumed.complete()
	})
	if i.guard != nil {
		i.guard.afterResume(i.life, 0, w.complete)
		return
	}
	self := i.ctx.Self()
	go func() {
		if i.touch(self) {
			w.complete()
		}
	}()
}

// afterResume calls f when the mailbox is not suspended, unless ctx ends first.
func (g *guard) afterResume(ctx context.Context, checks int, f func()) {
	switch {
	case ctx.Err() != nil:
	case g.isSuspended():
		pause := retry.Backoff(time.Millisecond, resumePauseMax, checks)
		time.AfterFunc(pause, func() { g.afterResume(ctx, checks+1, f) })
	default:
		f()
	}
}

// touch waits until an actor without a guard answers a Touch, which shows that its mailbox is not
// suspended. It returns false if the instance ends first.
func (i *Instance) touch(self *actor.PID) bool {
	for i.life.Err() == nil {
		future := actor.NewFuture(i.system, time.Second)
		touch := &actor.MessageEnvelope{Message: &actor.Touch{}, Sender: future.PID()}
		if i.process.SendUserMessage(self, touch); future.Wait() == nil {
			return true
		}
	}
	return false
}
