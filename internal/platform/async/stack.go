package async

import "runtime"

// largeFrameBytes makes a stack grow to 8 KiB, which is enough for a simple turn.
const largeFrameBytes = 5 << 10

// GrowStack grows the goroutine's stack to the size that an actor's turn needs. Call it while the
// stack has few frames.
//
// A mailbox starts a goroutine whenever a message finds it idle, so many turns begin on a new stack
// of 2 KiB. A turn needs more, and Go grows a stack by copying it and adjusting each of its frames.
// Deep inside a turn, that takes up to a quarter of a simple turn's CPU.
//
//go:noinline
func GrowStack() {
	var frame [largeFrameBytes]byte
	runtime.KeepAlive(&frame)
}
