package share

import (
	"context"
	"time"

	"example.com/raftactor/internal/platform/async"
)

// A goroutine, a context and a timer cost ten times as much as a read that shares its request. The
// actors in a request therefore count as one caller, and one goroutine waits for all of them.
//
// An actor often makes many calls in one turn, and cannot know at the first that more will follow.
// So each call joins the open request. The request is not sent if the calls remain too few.

// A Posted is a call of [Queue.Post].
type Posted[Ask any] struct {
	Ask Ask
	// Position is the position of the call in its request.
	Position int

	life context.Context
}

// Post is Enter, Share and Exit for an actor. It returns at once, and Deliver later gets ask with
// the outcome. life ends with the actor. A call that does not share gets the zero Reply, as after a
// failure.
func (q *Queue[Call, Ask, Reply]) Post(
	life context.Context, deadline time.Time, call Call, ask Ask,
) {
	if !q.admits(life) {
		var none Reply
		go q.Deliver([]Posted[Ask]{{Ask: ask}}, none, nil)
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	r := q.add(call, deadline, q.count() && q.Send != nil)
	if len(r.posted) == 0 {
		r.waiting.Add(1) // for awaitForActors
	}
	r.posted = append(r.posted, Posted[Ask]{ask, len(r.calls) - 1, life})
	if deadline.After(r.postedDeadline) {
		r.postedDeadline = deadline
	}
}

// awaitForActors waits for a request that was sent, on behalf of its posted calls.
func (q *Queue[Call, Ask, Reply]) awaitForActors(r *round[Call, Ask, Reply]) {
	err := r.waitAsActors()
	if err == nil {
		r.leave()
	} else {
		err = q.abandon(r, err)
	}
	q.deliver(r, err)
}

// waitAsActors returns nil when the request is done. It returns the error of a context at the
// deadline of the posted calls, or when all their actors have stopped.
func (r *round[Call, Ask, Reply]) waitAsActors() error {
	timeout := time.NewTimer(time.Until(r.postedDeadline))
	defer timeout.Stop()
	for _, p := range r.posted {
		select {
		case <-r.done:
			return nil
		case <-timeout.C:
			return context.DeadlineExceeded
		case <-p.life.Done():
		}
	}
	return context.Canceled
}

// deliver ends the posted calls of a request.
func (q *Queue[Call, Ask, Reply]) deliver(r *round[Call, Ask, Reply], err error) {
	async.GrowStack()
	var reply Reply
	if err == nil { // otherwise Send may still be running
		reply = r.reply
	}
	q.callers.Add(-int64(len(r.posted)))
	q.Deliver(r.posted, reply, err)
}
