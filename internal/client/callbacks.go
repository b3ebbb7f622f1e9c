package client

import (
	"fmt"
	"runtime/debug"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/platform/async"
)

// appendDue appends the finished requests whose callbacks may run. Outcomes can arrive out of
// order, because they come from several members, and a rejection does not wait for a commit. So the
// callback of an ordered command waits for the callbacks of older ordered commands, unless its
// context has ended.
func (l *requestList) appendDue(due []*clientRequest) []*clientRequest {
	isOlderUnfinished := false
	for o, left := l.oldest, l.inState[finished]; left > 0; o = o.newer {
		if b := o.burst; b != nil {
			left -= b.finished - b.released
			if b.released < b.finished && !isOlderUnfinished {
				due = append(due, o)
			}
			isOlderUnfinished = isOlderUnfinished ||
				b.state != finished && b.isOrdered && !b.hasNoCallback
			continue
		}
		if o.state != finished {
			isOlderUnfinished = isOlderUnfinished || o.isOrdered && o.Done != nil
			continue
		}
		left--
		if !isOlderUnfinished || !o.isOrdered || o.isExpired {
			due = append(due, o)
		}
	}
	return due
}

// runCallbacks runs the callbacks that are due. The caller does not hold the mutex.
func (w *clientWorker) runCallbacks() {
	c := w.client
	c.mu.Lock()
	c.isWorkerWoken = false
	due := w.due[:0]
	for _, l := range c.lists() {
		due = l.appendDue(due)
	}
	c.mu.Unlock()
	for _, o := range due {
		if o.burst != nil {
			w.runBurstCallbacks(o.burst)
		} else {
			w.runCallback(o)
		}
	}
	clear(due)
	w.due = due
}

func (w *clientWorker) runCallback(o *clientRequest) {
	c := w.client
	c.mu.Lock()
	o.list.release(o) // first, because the callback may propose
	c.mu.Unlock()
	if o.mayReportFailure() {
		defer func() {
			c.mu.Lock()
			o.list.unreported--
			c.mu.Unlock()
		}()
	}
	result, err := o.result()
	w.call(o.Done, result, err)
}

// call runs a callback, and survives its panic.
func (w *clientWorker) call(done func(machine.Result, error), result machine.Result, err error) {
	c, hasReturned := w.client, false
	defer func() {
		if p := recover(); p != nil {
			c.logger.Error("callback panicked", "error", fmt.Errorf("%v\n%s", p, debug.Stack()))
		} else if !hasReturned { // runtime.Goexit ends the worker's turn, so fail all requests
			c.logger.Error("callback panicked", "error", async.ErrGoexit)
			c.Close()
			w.failAll(ErrClosed)
		}
	}()
	done(result, err)
	hasReturned = true
}

// failAll fails all admitted requests, and runs their callbacks.
func (w *clientWorker) failAll(cause error) {
	c := w.client
	c.mu.Lock()
	for _, l := range c.lists() {
		for _, o := range l.matching(func(*clientRequest) bool { return true }) {
			o.fail(cause)
		}
	}
	c.mu.Unlock()
	w.runCallbacks()
}

// mayReportFailure reports whether a finished request has an error that may end up in [Failures],
// because the program has passed no callback, or because the callback's actor may have stopped.
func (o *clientRequest) mayReportFailure() bool {
	return o.err != nil && (o.hasNoCallback || o.Asker.isActor())
}
