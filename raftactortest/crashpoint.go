package raftactortest

import (
	"sync/atomic"
	"time"
)

// momentWait limits how long a kill waits for one moment.
const momentWait = time.Second

// A moment is a point in a program at which a crash does the most harm, such as between a side
// effect and the command that records it. Those two steps are less than a millisecond apart, so a
// kill at a random time would not fall between them.
type moment int

const (
	beforeWrite moment = iota
	// beforeBackgroundWrite is beforeWrite only for commands that do not use the context of Work.
	beforeBackgroundWrite
	afterWrite
)

// A crashPoint lets the goroutine of a request kill its own process. It is safe for concurrent use.
type crashPoint struct{ pending atomic.Pointer[crash] }

type crash struct {
	at   moment
	kill func(request string)
}

// reach is called at each moment, and kills the process if a crash is pending for that moment.
// request describes the request.
func (c *crashPoint) reach(m moment, request string) {
	next := c.pending.Load()
	if next != nil && next.at == m && c.pending.CompareAndSwap(next, nil) {
		next.kill(request)
	}
}

// killAt waits for each of the moments in turn, and kills the process at the first one that occurs.
// If none occurs in time, it kills the process anyway.
func (p *Process[A]) killAt(moments ...moment) {
	point, killed := &p.current().interceptor.crashPoint, make(chan struct{})
	for _, m := range moments {
		when := "before"
		if m == afterWrite {
			when = "after"
		}
		point.pending.Store(&crash{m, func(request string) {
			defer close(killed)
			p.fleet.journal.addFault("kill %v just %s %s", p, when, request)
			p.end(true)
		}})
		awaitClosed(killed, momentWait)
		if point.pending.Swap(nil) == nil {
			<-killed
			return
		}
	}
	p.Kill()
}
