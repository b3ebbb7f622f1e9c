package client

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/actortest"
)

// Proto.Actor logs dead letters, and runs the application's handlers for them.
func TestAClosedClientLeavesNoDeadLetters(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	c := newClient(f.System, Config{
		Members: []*actor.PID{f.PIDs[leader]}, Scheduler: f.Scheduler, Timer: f.Clock,
	})
	f.Settle()
	f.System.EventStream.Subscribe(func(event any) {
		if e, ok := event.(*actor.DeadLetterEvent); ok {
			t.Errorf("got a dead letter %T to %v", e.Message, e.PID)
		}
	})
	for _, waiting := range []any{ticksNeeded{}, woken{}, ticked{}} {
		c.worker.post(waiting)
	}
	c.Close()
	f.Settle()
}
