package delivery

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// RandomName returns a unique name for an [actor.Process]. The name includes a random part, so that
// a late reply to an earlier actor system at the same address cannot reach the new process.
func RandomName(system *actor.ActorSystem, name string) string {
	return fmt.Sprintf("raft-%s$%d-%016x", name,
		atomic.AddUint64(&system.ProcessRegistry.SequenceID, 1), rand.Uint64())
}

// A Callback is an [actor.Process] that calls a function with each message, on the sender's
// goroutine. The function must not block. It also gets Terminated from the actors that the process
// watches.
type Callback func(message any, sender *actor.PID)

var _ DirectProcess = Callback(nil)

// Register registers the process under a random name. It stays registered until remove is called.
func (f Callback) Register(system *actor.ActorSystem, name string) (pid *actor.PID, remove func()) {
	pid, _ = system.ProcessRegistry.Add(f, RandomName(system, name))
	return pid, func() { system.ProcessRegistry.Remove(pid) }
}

// NewInbox registers a process that puts its messages into a channel, and drops them while the
// channel is full. Use it as the sender of requests whose replies a goroutine waits for. It stays
// registered until remove is called.
func NewInbox(
	system *actor.ActorSystem, name string, capacity int,
) (pid *actor.PID, messages chan any, remove func()) {
	messages = make(chan any, capacity)
	pid, remove = Callback(func(message any, _ *actor.PID) {
		select {
		case messages <- message:
		default:
		}
	}).Register(system, name)
	return pid, messages, remove
}

// IsDirect implements [DirectProcess].
func (Callback) IsDirect() {}

// SendUserMessage implements [actor.Process].
func (f Callback) SendUserMessage(_ *actor.PID, posted any) {
	_, message, sender := actor.UnwrapEnvelope(posted)
	f(message, sender)
}

// SendSystemMessage implements [actor.Process].
func (f Callback) SendSystemMessage(_ *actor.PID, message any) {
	if m, ok := message.(*actor.Terminated); ok {
		f(m, nil)
	}
}

// Stop implements [actor.Process]. It does nothing.
func (Callback) Stop(*actor.PID) {}
