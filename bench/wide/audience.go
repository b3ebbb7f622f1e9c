package main

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// audienceSizes are the numbers of subscribers in the rows.
var audienceSizes = []int{1, 100, 1000}

// tinyAudience limits the subscribers with -quick.
const tinyAudience = 3

// A listener is the behavior of an actor in an audience. It calls ready when it has subscribed, and
// got for each command or message that it has waited for.
type listener func(ctx actor.Context, ready, got func())

// listenFor returns the listener of a plain actor, which gets messages of type M.
func listenFor[M any]() listener {
	return func(ctx actor.Context, ready, got func()) {
		switch ctx.Message().(type) {
		case *actor.Started:
			ready()
		case M:
			got()
		}
	}
}

// An audience consists of new actors, of which each waits for the same number of messages. Neither
// their start nor their stop counts.
type audience struct {
	t        *table
	system   *actor.ActorSystem
	pids     []*actor.PID
	finished sync.WaitGroup
}

// newAudience returns when count actors are ready for n messages each.
func newAudience(t *table, system *actor.ActorSystem, count, n int, listen listener) *audience {
	a := &audience{t: t, system: system}
	t.untimed(func() {
		var started sync.WaitGroup
		for range t.size(count, tinyAudience) {
			started.Add(1)
			a.finished.Add(1)
			seen, ready := 0, sync.OnceFunc(started.Done)
			got := func() {
				if seen++; seen == n {
					a.finished.Done()
				}
			}
			receive := func(ctx actor.Context) { listen(ctx, ready, got) }
			a.pids = append(a.pids, system.Root.Spawn(actor.PropsFromFunc(receive)))
		}
		started.Wait()
	})
	return a
}

// await returns when each actor has got its messages, and has stopped.
func (a *audience) await() {
	a.finished.Wait()
	a.t.untimed(func() {
		for _, pid := range a.pids {
			check(a.system.Root.StopFuture(pid).Wait())
		}
	})
}

// fanOut sends a message n times to each of count plain actors. Like a subscriber, an actor
// gets the messages of concurrent commands together. Single messages would cost up to five times as
// much, depending on whether each of them happens to find its actor idle.
func fanOut[M any](t *table, from, to *actor.ActorSystem, count, n int, message M) {
	a := newAudience(t, to, count, n, listenFor[M]())
	var pids []*actor.PID
	for _, pid := range a.pids {
		// A PID caches its process, which would let the messages bypass remoting.
		pids = append(pids, actor.NewPID(pid.Address, pid.Id))
	}
	for left := n; left > 0; left -= largeInFlight {
		for _, pid := range pids {
			for range min(left, largeInFlight) {
				from.Root.Send(pid, message)
			}
		}
	}
	a.await()
}

// watchers returns a load in which count new goroutines each follow the commands of write. watch
// calls ready when it will see the next command, and returns when it has seen n commands.
func watchers[T any](
	t *table, target func() T, count int, write load, watch func(_ T, n int, ready func()),
) load {
	return func(n int) {
		watched := target()
		var started, finished sync.WaitGroup
		t.untimed(func() {
			for range t.size(count, tinyAudience) {
				started.Add(1)
				finished.Go(func() { watch(watched, n, sync.OnceFunc(started.Done)) })
			}
			started.Wait()
		})
		write(n)
		finished.Wait()
	}
}
