package persystem

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// stopping counts the closed clients and transports whose actors or goroutines still run.
var stopping = NewSlot[atomic.Int64](nil)

// BeginStop records that a client or a transport has been told to stop.
func BeginStop(system *actor.ActorSystem) { stopping.Of(system).Add(1) }

// EndStop records that a client or a transport has finished the stop that BeginStop has recorded.
func EndStop(system *actor.ActorSystem) { stopping.Of(system).Add(-1) }

// AwaitStops waits for closed clients and transports. It gives up after a second, because they run
// callbacks of the application, and the caller may be one of these callbacks.
func AwaitStops(system *actor.ActorSystem) {
	for start := time.Now(); stopping.Of(system).Load() > 0 && time.Since(start) < time.Second; {
		time.Sleep(time.Millisecond)
	}
}
