package value

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/wire/querybatch"
)

// A goroutine, a context and a timer cost ten times as much as a read that shares its request. The
// asks of all actors of a value are therefore collected until a goroutine runs, and form a batch.
// The batch is closed before its request begins, so each ask sees all commands that were
// acknowledged before its call.
//
// Like all shared requests, the request of a batch handles only the common case. An ask that it
// cannot serve gets a goroutine, on which it makes the same call as a goroutine of the application.

// helpAfter is how long a goroutine works alone on the asks of a batch. Two more then join it, so
// that a query that is slow, hangs or ends its goroutine does not hold up the others.
const helpAfter = time.Millisecond

// askQueues has a queue for each kind of ask, because the kinds need different requests. It is safe
// for concurrent use.
type askQueues struct{ reads, localReads, queries, localQueries askQueue }

// An askQueue collects asks of one kind.
type askQueue struct {
	// sharing counts the asks whose batches wait for a reply.
	sharing atomic.Int64

	mu   sync.Mutex
	open *askBatch // the batch that further asks join, or nil; guarded by mu
}

// An askBatch is a series of asks that share a goroutine, a timeout and a request.
type askBatch struct {
	asks []*ask // guarded by the queue's mu while the batch is open
	// taken counts the attempts to take one of asks, in order to run it.
	taken atomic.Int64
}

func (all *askQueues) add(a *ask) {
	switch {
	case a.call == nil && a.isLocal:
		all.localReads.add(a)
	case a.call == nil:
		all.reads.add(a)
	case a.isLocal:
		all.localQueries.add(a)
	default:
		all.queries.add(a)
	}
}

func (q *askQueue) add(a *ask) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.open == nil {
		q.open = new(askBatch)
		go q.serve(q.open, a.value.source)
	}
	q.open.asks = append(q.open.asks, a)
	if a.call != nil && len(q.open.asks) == querybatch.PartsMax {
		q.open = nil
	}
}

// serve is the goroutine of a batch.
func (q *askQueue) serve(b *askBatch, s source) {
	async.GrowStack()
	if q.sharing.Load() > 0 {
		runtime.Gosched() // let the other busy actors join, too
	}
	q.close(b)
	count := int64(len(b.asks))
	b.share(s, int(q.sharing.Add(count)))
	q.sharing.Add(-count)
	b.work()
}

func (q *askQueue) close(b *askBatch) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.open == b {
		q.open = nil
	}
}

// share makes the shared request. Afterwards, the batch contains only the asks that have no
// goroutine of their own. count includes the asks of earlier batches that wait for a reply.
func (b *askBatch) share(s source, count int) {
	if len(b.asks) == 1 && !s.mayShare(b.asks[0], count) {
		return // the batch's goroutine is its own
	}
	b.keep(func(a *ask) bool { return s.mayShare(a, count) })
	if len(b.asks) > 0 {
		s.share(b.asks)
		b.keep((*ask).isServed)
	}
}

// keep removes the asks for which stays is false, and runs each on a goroutine of its own.
func (b *askBatch) keep(stays func(*ask) bool) {
	b.asks = slices.DeleteFunc(b.asks, func(a *ask) bool {
		if stays(a) {
			return false
		}
		go a.run()
		return true
	})
}

// work runs asks until none is left.
func (b *askBatch) work() {
	var help *time.Timer
	for count := int64(len(b.asks)); ; {
		taken := b.taken.Add(1)
		if taken > count {
			break
		}
		if help == nil && taken < count {
			help = time.AfterFunc(helpAfter, func() {
				go b.work()
				b.work()
			})
		}
		b.asks[taken-1].run()
	}
	if help != nil {
		help.Stop() // not deferred: after runtime.Goexit, the helpers run the rest
	}
}

// shareRequest calls request for the asks that the test kit does not fail. The context ends with
// the last of their timeouts, or when all their actors have stopped. An error fails all of them.
func shareRequest(via *client.Client, asks []*ask, request func(context.Context, []*ask) error) {
	ctx, cancel := context.WithDeadline(context.Background(), asks[len(asks)-1].deadline)
	defer cancel()
	marked := persystem.WithCaller(ctx, persystem.ReadingActor)
	passed, lives := make([]*ask, 0, len(asks)), []context.Context(nil)
	for _, a := range asks {
		if err := via.InterceptSharedRead(marked); err != nil {
			a.err = readFailure(a.isLocal, a.minIndex, err)
			continue
		}
		passed = append(passed, a)
		if len(lives) == 0 || lives[len(lives)-1] != a.life {
			lives = append(lives, a.life)
		}
	}
	if len(passed) == 0 {
		return
	}
	defer context.AfterFunc(lives[0], func() {
		defer cancel()
		for _, life := range lives {
			select {
			case <-life.Done():
			case <-ctx.Done():
			}
		}
	})()
	if err := request(ctx, passed); err != nil {
		for _, a := range passed {
			a.err = readFailure(a.isLocal, a.minIndex, err)
		}
	}
}
