package raftactortest

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"
)

// For a period of lateRepliesTime, each reply is delayed by up to replyDelayMax.
const lateRepliesTime, replyDelayMax = 6 * time.Second, 2 * time.Second

// lateReplies delays the results of the commands of Work, as a pause of the caller would. A result
// may then be outdated when it arrives. It is safe for concurrent use.
type lateReplies struct {
	// hasReplies is true once a command of Work has succeeded.
	hasReplies  atomic.Bool
	endUnixNano atomic.Int64
	// seed and count determine the next delay.
	seed, count atomic.Uint64
}

// delay returns how long to delay the next reply, which is zero outside the period of late replies.
// It takes at most half of the time until the caller's deadline.
func (l *lateReplies) delay(ctx context.Context) time.Duration {
	l.hasReplies.Store(true)
	random := rand.New(rand.NewPCG(l.seed.Load(), l.count.Add(1)))
	d := min(durationBelow(random, replyDelayMax), time.Until(time.Unix(0, l.endUnixNano.Load())))
	if deadline, ok := ctx.Deadline(); ok {
		d = min(d, time.Until(deadline)/2)
	}
	return max(0, d.Truncate(time.Millisecond))
}

// delayReplies runs the period of late replies. It skips the period if no command of Work has
// succeeded.
func (d *disturber[A]) delayReplies() {
	if late := &d.fates.late; late.hasReplies.Load() {
		d.stopIfFailed()
		d.journal.addFault("let the replies to commands be late")
		late.seed.Store(d.seed)
		late.count.Store(0)
		late.endUnixNano.Store(time.Now().Add(lateRepliesTime).UnixNano())
		time.Sleep(lateRepliesTime)
	}
}
