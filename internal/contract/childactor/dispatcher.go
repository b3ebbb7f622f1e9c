package childactor

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/async"
)

// A Dispatcher keeps the goroutine of one actor parked while the actor is idle. Proto.Actor's own
// dispatcher starts a new goroutine for each wake-up, whose stack has to grow again: for the
// applier, with one command in flight, that took a quarter of the CPU time
// (BenchmarkClientPropose).
type Dispatcher struct {
	work chan func() // for the parked goroutine; nil ends it

	mu                 sync.Mutex
	isParked, isClosed bool // guarded by mu
}

var _ actor.Dispatcher = (*Dispatcher)(nil)

// NewDispatcher returns a dispatcher without a goroutine.
func NewDispatcher() *Dispatcher { return &Dispatcher{work: make(chan func(), 1)} }

// Transient is the dispatcher for the actors that call the state machine, except for the applier.
// It keeps no goroutine, but like a [Dispatcher], it continues after a runtime.Goexit.
var Transient actor.Dispatcher = transient{}

type transient struct{}

func (transient) Schedule(f func()) { go async.Resuming(f) }
func (transient) Throughput() int   { return 300 }

// Schedule implements [actor.Dispatcher].
func (d *Dispatcher) Schedule(f func()) {
	d.mu.Lock()
	wasParked := d.isParked
	d.isParked = false
	d.mu.Unlock()
	if wasParked {
		d.work <- f
	} else {
		go d.run(f)
	}
}

// Throughput implements [actor.Dispatcher], with Proto.Actor's default.
func (*Dispatcher) Throughput() int { return 300 }

// Close ends the goroutine as soon as it is idle.
func (d *Dispatcher) Close() {
	d.mu.Lock()
	d.isClosed = true
	d.mu.Unlock()
	d.Schedule(nil)
}

func (d *Dispatcher) run(f func()) {
	for ; f != nil; f = d.park() {
		async.Resuming(f)
	}
}

// park waits for work. It returns nil if this goroutine is not needed.
func (d *Dispatcher) park() func() {
	d.mu.Lock()
	if d.isParked || d.isClosed {
		d.mu.Unlock()
		return nil
	}
	d.isParked = true
	d.mu.Unlock()
	return <-d.work
}
