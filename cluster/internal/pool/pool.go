// Package pool runs the mailboxes of grains on goroutines that have run others before.
//
// Proto.Actor's default dispatcher starts a goroutine whenever an idle actor gets a message. A
// grain's turn is too deep for a new stack, so the runtime would copy the stack for each request.
package pool

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// idleMax limits the goroutines that wait for work. Those that work have no limit.
const idleMax = 256

// A Pool has the idle goroutines. It is safe for concurrent use.
type Pool struct {
	work chan func()
	idle atomic.Int32
	done <-chan struct{}
}

// New returns a pool that keeps goroutines until done is closed. Later mailboxes get new ones.
func New(done <-chan struct{}) *Pool { return &Pool{work: make(chan func()), done: done} }

// Replace returns a dispatcher of the pool in place of Proto.Actor's default one, with the same
// throughput. It returns a dispatcher of any other type unchanged.
func (p *Pool) Replace(d actor.Dispatcher) actor.Dispatcher {
	if d != actor.NewDefaultDispatcher(d.Throughput()) {
		return d
	}
	return dispatcher{d, p}
}

type dispatcher struct {
	actor.Dispatcher
	pool *Pool
}

// Schedule implements [actor.Dispatcher]. It never waits for a goroutine that is at work.
func (d dispatcher) Schedule(mailbox func()) {
	select {
	case d.pool.work <- mailbox:
	default:
		go d.pool.run(mailbox)
	}
}

func (p *Pool) run(mailbox func()) {
	for ; mailbox != nil; mailbox = p.next() {
		mailbox()
	}
}

// next waits for a mailbox. It returns nil if the goroutine is not needed.
func (p *Pool) next() (mailbox func()) {
	defer p.idle.Add(-1)
	if p.idle.Add(1) <= idleMax {
		select {
		case mailbox = <-p.work:
		case <-p.done:
		}
	}
	return mailbox
}
