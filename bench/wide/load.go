package main

import (
	"encoding/json"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

const (
	// inFlight is the number of concurrent small calls, and largeInFlight that of larger ones,
	// unless a row's name has a different number.
	inFlight, largeInFlight = 256, 64
	// A turn has at least this many concurrent small calls, concurrent larger ones, or single ones.
	manyCalls, largeCalls, singleCalls = 8 * inFlight, 2 * largeInFlight, 50
)

// A load does n operations.
type load func(n int)

// both returns a load that does the work of two.
func both(a, b load) load {
	return func(n int) {
		a(n)
		b(n)
	}
}

// loop returns a load in which one goroutine makes the calls.
func loop(call func()) load {
	return func(n int) {
		for range n {
			call()
		}
	}
}

// callers returns a load in which count goroutines share the calls to a fixture.
func callers[T any](target func() T, count int, call func(T)) load {
	return func(n int) {
		started := target()
		share(n, count, func(int) { call(started) })
	}
}

// share has count goroutines make n calls, whose numbers begin with 0.
func share(n, count int, call func(k int)) {
	var next atomic.Int64
	var all sync.WaitGroup
	for range count {
		all.Go(func() {
			for k := int(next.Add(1)); k <= n; k = int(next.Add(1)) {
				call(k - 1)
			}
		})
	}
	all.Wait()
}

// An asker is an actor that keeps calls in flight.
type asker struct {
	inFlight int
	// call either calls done in a later turn, or causes a message for which isReply is true.
	call    func(ctx actor.Context, done func(error))
	isReply func(message any) bool
}

// run makes n calls in a new actor.
func (a asker) run(system *actor.ActorSystem, n int) {
	over, begun, ended := make(chan struct{}), 0, 0
	var self actor.Context
	var done func(error)
	done = func(err error) {
		check(err)
		if ended++; ended == n {
			close(over)
		} else if begun < n {
			begun++
			a.call(self, done)
		}
	}
	pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		self = ctx
		if _, ok := ctx.Message().(*actor.Started); ok {
			for ; begun < min(a.inFlight, n); begun++ {
				a.call(ctx, done)
			}
		} else if a.isReply != nil && a.isReply(ctx.Message()) {
			done(nil)
		}
	}))
	<-over
	check(system.Root.StopFuture(pid).Wait())
}

// jsonWork returns the least work that a library could do for a value in JSON: one encoding, and
// some decodings.
func jsonWork[T any](v T, decodings int) load {
	return loop(func() {
		data := must(json.Marshal(v))
		for range decodings {
			check(json.Unmarshal(data, new(T)))
		}
	})
}
