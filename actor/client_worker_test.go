package raft

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"
)

// Proto.Actor logs dead letters, and runs the application's handlers for them.
func TestAClosedClientLeavesNoDeadLetters(t *testing.T) {
	f, leader := newGroup(t)
	c := newClient(f.system, ClientConfig{
		Members: []*actor.PID{f.pids[leader]}, scheduler: f.scheduler, timer: f.clock,
	})
	f.settle()
	f.system.EventStream.Subscribe(func(event any) {
		if e, ok := event.(*actor.DeadLetterEvent); ok {
			t.Errorf("got a dead letter %T to %v", e.Message, e.PID)
		}
	})
	for _, waiting := range []any{ticksNeeded{}, membersNeeded{}, ticked{}} {
		c.worker.post(waiting)
	}
	c.Close()
	f.settle()
}
