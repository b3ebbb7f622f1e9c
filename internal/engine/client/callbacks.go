package client

import (
	"fmt"
	"runtime/debug"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/platform/async"
)

// A callbackOrder lets the callbacks of ordered commands run in the order of the calls. Their
// outcomes may arrive in another order: from several members, or as a rejection that needs no
// commit. Owned by the worker.
type callbackOrder struct {
	// next is the callbackNumber of the command whose turn it is.
	next uint32
	// early has the later commands that have ended. One whose callback has run is nil.
	early map[uint32]*clientRequest
}

// end ends a request with an error, unless it has ended, or its result is on its way to the worker.
func (w *clientWorker) end(o *clientRequest, cause error) {
	if o.hasReply.Load() {
		w.handle(resultArrived{o})
	} else if o.end(cause) {
		w.complete(o)
	}
}

func (w *clientWorker) endAll(cause error) {
	for _, f := range w.client.inflight() {
		for _, o := range f.matching(func(*clientRequest) bool { return true }) {
			w.end(o, cause)
		}
	}
	w.callEarlyOnes() // their turn may have come in a callback that has ended its goroutine
}

// isCanceled reports whether the context of a request is done, and no goroutine waits for that.
func (o *clientRequest) isCanceled() bool {
	return o.done == nil && o.limit().Err() != nil && !o.isInGrace()
}

// endCanceled ends canceled requests. Their callbacks do not wait for commands that go on.
func (w *clientWorker) endCanceled(f *inflightRequests, canceled []*clientRequest) {
	// A context may have ended during the search, so earlier requests may be missing.
	for _, o := range f.matching((*clientRequest).isCanceled) {
		w.end(o, f.explainExpiry(o, o.ctx.Err()))
	}
	for _, o := range canceled {
		if early := w.callbacks.early; early[o.callbackNumber] == o {
			early[o.callbackNumber] = nil
			w.call(o)
		}
	}
}

// complete reports the result of a request that has just ended. For one without a callback, any
// goroutine may call it.
func (w *clientWorker) complete(o *clientRequest) {
	switch {
	case o.done != nil:
		o.done <- struct{}{}
	case o.callback == nil:
		w.client.reportFailure(machine.Result{}, o.err)
		o.inflight.release(o)
	case !o.isOrdered:
		w.call(o)
	case o.callbackNumber == w.callbacks.next:
		w.callbacks.next++
		w.call(o)
		w.callEarlyOnes()
	default:
		w.callbacks.early[o.callbackNumber] = o
		o.inflight.resolveEarly(o)
	}
}

// callEarlyOnes runs the callbacks whose turn has come.
func (w *clientWorker) callEarlyOnes() {
	for c := &w.callbacks; len(c.early) > 0; {
		o, hasEnded := c.early[c.next]
		if !hasEnded {
			return
		}
		delete(c.early, c.next)
		c.next++
		if o != nil {
			w.call(o)
		}
	}
}

func (w *clientWorker) call(o *clientRequest) {
	if o.mayReport() && o.err != nil {
		o.inflight.reporting.Add(1)
		defer o.inflight.reporting.Add(-1)
	}
	o.inflight.release(o) // first: the callback may propose
	hasReturned := false
	defer func() {
		if p := recover(); p != nil {
			err := fmt.Errorf("%v\n%s", p, debug.Stack())
			w.client.logger.Error("callback panicked", "error", err)
		} else if !hasReturned { // the rest of the turn is lost, so no request may wait for it
			w.client.logger.Error("callback panicked", "error", async.ErrGoexit)
			w.client.Close()
			w.endAll(ErrClosed)
		}
	}()
	o.callback(o.result())
	hasReturned = true
}
