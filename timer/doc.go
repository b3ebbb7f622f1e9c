// Package timer provides ticks to many groups from one runtime timer.
//
// A group subscribes to a [Source] with its tick interval and a function, which the source calls
// when a tick has passed. One [Real] source serves a process: more groups need no more
// goroutines or runtime timers.
//
//	source := timer.NewReal()
//	defer source.Stop()
//	subscription := source.Subscribe(50*time.Millisecond, func(elapsed int) {
//		system.Root.Send(member, tick) // post, and return at once
//	})
//	defer subscription.Cancel()
//
// # Elapsed ticks
//
// Ticks are counted from Subscribe on, one interval apart. A call reports how many have passed
// since the last call. If the process was suspended, one call reports all of them. Late calls do
// not accumulate delay: the sum of the reported ticks is always the time since Subscribe, divided
// by the interval.
//
// # Tests
//
// A [Manual] source has no goroutine. Its clock moves only by [Manual.Advance] and [Manual.Jump],
// which call the subscribers on the caller's goroutine, in a deterministic order.
package timer
