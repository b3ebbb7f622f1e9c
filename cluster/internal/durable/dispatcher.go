package durable

import "runtime"

// A mailbox starts a goroutine whenever a message finds it idle, so most turns begin on a new stack
// of 2 KiB. A turn needs more, and Go grows a stack by copying it and adjusting each of its frames.
// In the depth of a turn, that takes a quarter of a simple turn's CPU. So the goroutine grows its
// stack first, in one step, while the stack has only two frames.

const (
	// mailboxThroughput is Proto.Actor's default.
	mailboxThroughput = 300
	// largeFrameBytes makes a stack grow to 8 KiB, which is enough for the turn of a simple grain.
	largeFrameBytes = 5 << 10
)

// A dispatcher is the [actor.Dispatcher] of all activations.
type dispatcher struct{}

// Schedule implements [actor.Dispatcher].
func (dispatcher) Schedule(run func()) {
	go func() {
		growStack()
		run()
	}()
}

// Throughput implements [actor.Dispatcher].
func (dispatcher) Throughput() int { return mailboxThroughput }

//go:noinline
func growStack() {
	var frame [largeFrameBytes]byte
	runtime.KeepAlive(&frame)
}
