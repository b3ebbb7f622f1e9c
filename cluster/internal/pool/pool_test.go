package pool

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/asynkron/protoactor-go/actor"
)

// The bubble fails the test if a goroutine outlives the pool.
func TestMailboxesWaitForNoOtherAndFewGoroutinesStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(t.Context().Done())
		d := p.Replace(actor.NewDefaultDispatcher(7))
		for range 2 {
			var running atomic.Int32
			release := make(chan struct{})
			for range 2 * idleMax {
				d.Schedule(func() {
					running.Add(1)
					<-release
				})
			}
			synctest.Wait()
			if running.Load() != 2*idleMax || p.idle.Load() != 0 {
				t.Errorf("%d mailboxes run beside %d idle goroutines, want %d and none",
					running.Load(), p.idle.Load(), 2*idleMax)
			}
			close(release)
			synctest.Wait()
			if p.idle.Load() != idleMax {
				t.Errorf("%d goroutines stay, want %d", p.idle.Load(), idleMax)
			}
		}
	})
}

func TestAMailboxRunsAfterTheEndOfThePool(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		done, hasRun := make(chan struct{}), make(chan struct{})
		close(done)
		New(done).Replace(actor.NewDefaultDispatcher(7)).Schedule(func() { close(hasRun) })
		<-hasRun
	})
}

// A queue is a dispatcher whose values cannot be compared.
type queue []func()

func (queue) Schedule(func()) {}
func (queue) Throughput() int { return 7 }

func TestOnlyTheDefaultDispatcherIsReplaced(t *testing.T) {
	p := New(nil)
	for _, own := range []actor.Dispatcher{actor.NewSynchronizedDispatcher(7), queue{}} {
		if _, isReplaced := p.Replace(own).(dispatcher); isReplaced {
			t.Errorf("a %T was replaced", own)
		}
	}
	d, isReplaced := p.Replace(actor.NewDefaultDispatcher(7)).(dispatcher)
	if !isReplaced || d.Throughput() != 7 {
		t.Errorf("got %v, want the pool's dispatcher with a throughput of 7", d)
	}
}
