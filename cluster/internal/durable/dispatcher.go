package durable

import "example.com/raftactor/internal/platform/async"

// mailboxThroughput is Proto.Actor's default.
const mailboxThroughput = 300

// A dispatcher is the [actor.Dispatcher] of all activations. Its goroutines grow their stacks
// before they run the mailbox.
type dispatcher struct{}

// Schedule implements [actor.Dispatcher].
func (dispatcher) Schedule(run func()) {
	go func() {
		async.GrowStack()
		run()
	}()
}

// Throughput implements [actor.Dispatcher].
func (dispatcher) Throughput() int { return mailboxThroughput }
