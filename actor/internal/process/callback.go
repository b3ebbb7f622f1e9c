package process

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// RandomName returns the name of a process. A reply to a process of an earlier actor system must
// not reach it.
func RandomName(system *actor.ActorSystem, name string) string {
	return fmt.Sprintf("raft-%s$%d-%016x", name,
		atomic.AddUint64(&system.ProcessRegistry.SequenceID, 1), rand.Uint64())
}

// A callbackProcess is a process that calls a function with each message, on the sender's
// goroutine. It also gets Terminated from the actors that it watches.
type callbackProcess func(message any)

// NewCallback registers a process. It exists until remove.
func NewCallback(
	system *actor.ActorSystem, name string, f callbackProcess,
) (pid *actor.PID, remove func()) {
	pid, _ = system.ProcessRegistry.Add(f, RandomName(system, name))
	return pid, func() { system.ProcessRegistry.Remove(pid) }
}

// IsDirect implements [async.DirectProcess]: the function must not block.
func (callbackProcess) IsDirect() {}

// SendUserMessage implements [actor.Process].
func (f callbackProcess) SendUserMessage(_ *actor.PID, message any) {
	f(actor.UnwrapEnvelopeMessage(message))
}

// SendSystemMessage implements [actor.Process].
func (f callbackProcess) SendSystemMessage(_ *actor.PID, message any) {
	if m, ok := message.(*actor.Terminated); ok {
		f(m)
	}
}

// Stop implements [actor.Process]. It does nothing.
func (callbackProcess) Stop(*actor.PID) {}
