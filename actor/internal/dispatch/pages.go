package dispatch

import (
	"sync/atomic"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
)

// pages serves the second and later pages of a large query result. If each page waited behind
// commands in the state machine's queue, a read would take hundreds of times as long as a command.
// These pages therefore bypass the queue. That is safe because the whole result is fixed when the
// first page is produced.
type pages struct {
	*core.Member
	applyQueue *applyqueue.Queue

	// running counts the pages that are being produced. Any goroutine may access it.
	running atomic.Int64
}

// pagesMax limits the number of pages that are produced at once, so that a hanging codec cannot
// pile up goroutines without bound.
const pagesMax = 1 << 16

// isPageRequest reports whether a request asks for a further page of a query result.
func (p *pages) isPageRequest(c *request.Request) bool {
	if c.Kind != request.Query {
		return false
	}
	return p.Machine != nil && p.Machine.Pager != nil && p.Machine.Pager.IsPageRequest(c.Payload)
}

// serve answers a page request on a new goroutine, because the state machine may have to encode the
// page.
func (p *pages) serve(c *request.Request) {
	if p.running.Add(1) > pagesMax {
		p.running.Add(-1)
		c.Reject(p.System, reject.Overloaded("too many pages at once"))
		return
	}
	pager := p.Machine.Pager
	go func() {
		r, err := request.Reply{Index: p.applyQueue.Applied()}, async.ErrGoexit
		defer func() {
			if p.running.Add(-1); err != nil {
				r.Rejected = apply.FailedQuery(p.Logger, err)
			}
			c.Answer(p.System, r)
		}()
		err = apply.CallMachine("Query", func() (err error) {
			r.Result, err = pager.Page(c.Payload)
			return err
		})
	}()
}
