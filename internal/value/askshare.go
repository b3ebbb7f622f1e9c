package value

import (
	"context"
	"sync/atomic"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client/share"
	"example.com/raftactor/internal/platform/persystem"
)

// An ask joins the same shared requests as the calls of goroutines (package share). If its request
// does not serve it, the ask gets a goroutine, on which it makes the same call as a goroutine of
// the application.

// helpAfter is how long a goroutine works alone on the asks of a batch. Two more then join it, so
// that a query that is slow, hangs or ends its goroutine does not hold up the others.
const helpAfter = time.Millisecond

// byActor marks a read for the test kit.
var byActor = persystem.WithCaller(context.Background(), persystem.ReadingActor)

// A postedAsk is an ask with its position in a shared request.
type postedAsk = share.Posted[*ask]

// post implements [source].
func (l *local) post(a *ask) {
	switch {
	case !a.isLocal && l.member.CheckState() == nil:
		l.reads.Post(a.life, a.deadline, struct{}{}, a)
	case a.isLocal && l.hasReached(a.minIndex):
		l.localAsks.Post(a.life, a.deadline, struct{}{}, a)
	default:
		go a.run()
	}
}

// deliverIndex completes the asks that have waited for the member to catch up.
func (l *local) deliverIndex(asks []postedAsk, index raft.Index, err error) {
	var present *view
	if index != 0 {
		l.hasCaughtUp.Store(true)
		present = new(l.viewAt(index))
	}
	completeAsks(asks, l.member.Explain(err), func(a *ask, _ int) { a.present = present })
}

// deliverLive completes local asks whose index the member has reached.
func (l *local) deliverLive(asks []postedAsk, _ struct{}, _ error) {
	present := l.liveView()
	for _, p := range asks {
		p.Ask.present = &present
	}
	runAsks(asks)
}

// post implements [source].
func (r *remote) post(a *ask) {
	switch shared := r.sharedFor(a.isLocal); {
	case a.call == nil && shared.fetches.isSmall.Load():
		shared.fetches.Post(a.life, a.deadline, struct{}{}, a)
	case a.call != nil && r.mayBatch(shared.batches, a.call):
		shared.batches.Post(a.life, a.deadline, a.call, a)
	default:
		go a.run()
	}
}

// deliverState completes the asks that have shared a fetch. An actor may ask for the cursor of its
// state, so the state serves only with the ID of its group.
func (r *remote) deliverState(asks []postedAsk, fetched *encodedState, err error) {
	if fetched != nil && fetched.from.Group == 0 {
		ctx, cancel := asks[0].Ask.context()
		fetched = r.identified(ctx, *fetched)
		cancel()
	}
	completeAsks(asks, err, func(a *ask, _ int) {
		if fetched.hasReached(a.minIndex) {
			a.fetched = fetched
		}
	})
}

// deliverAnswers completes the asks whose queries were in a batch.
func deliverAnswers(asks []postedAsk, reply batchReply, err error) {
	completeAsks(asks, err, func(a *ask, position int) {
		a.call.wasBatched = true
		if whole := reply.answer(position, a.minIndex); len(whole) > 0 {
			a.answer = replyAt(whole, reply.index)
		}
	})
}

// completeAsks runs the asks of a shared request. An error fails all of them. Otherwise serve first
// stores in each ask what the reply has for it, which may be nothing.
func completeAsks(asks []postedAsk, err error, serve func(a *ask, position int)) {
	kept := asks[:0]
	for _, p := range asks {
		a := p.Ask
		if err != nil {
			a.fail(err)
		} else {
			serve(a, p.Position)
			a.intercept()
		}
		if a.isServed() || len(asks) == 1 { // a single ask has this goroutine to itself
			kept = append(kept, p)
		} else {
			go a.run()
		}
	}
	runAsks(kept)
}

// intercept lets the test kit fail an ask that a shared request has served. The kit sees any other
// ask when that makes its own request.
func (a *ask) intercept() {
	if !a.isServed() {
		return
	}
	if err := a.value.group.Client().InterceptSharedRead(byActor); err != nil {
		a.fail(err)
	}
}

// fail replaces the outcome of a shared request with an error.
func (a *ask) fail(err error) {
	a.present, a.fetched, a.answer = nil, nil, raft.Result{}
	a.err = readFailure(a.isLocal, a.minIndex, err)
}

// runAsks runs asks on this goroutine, and on further ones if that takes long.
func runAsks(asks []postedAsk) {
	if len(asks) == 1 {
		asks[0].Ask.run()
		return
	}
	(&askBatch{asks: asks}).work()
}

// An askBatch is a series of asks that share goroutines.
type askBatch struct {
	asks []postedAsk
	// taken counts the attempts to take one of asks, in order to run it.
	taken atomic.Int64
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
		b.asks[taken-1].Ask.run()
	}
	if help != nil {
		help.Stop() // not deferred: after runtime.Goexit, the helpers run the rest
	}
}
