package request

import (
	"sync/atomic"

	"example.com/raftactor/internal/wire/querybatch"
)

// A Class is a category of requests with its own limits. So waiting reads do not block proposals,
// and an overloaded leader can still transfer its leadership.
type Class uint8

// The classes of requests, and their number.
const (
	Proposals Class = iota
	Reads
	Administration

	Classes
)

// Class returns the class of the request.
func (c *Request) Class() Class {
	switch c.Kind {
	case Propose, OpenSession:
		return Proposals
	case Query, Ready:
		return Reads
	default:
		return Administration
	}
}

// A Usage counts the admitted requests of one class and their bytes. A request counts until it is
// answered or, if the applier has it, until the applier drops it. So the requests that pile up
// behind a hanging state machine stay within the limit.
type Usage struct {
	Requests, Bytes atomic.Int64

	// RejectedSince is the tick of the first rejection since a request was last accepted, or zero.
	// RejectedLast is the tick of the last rejection. Owned by the raft actor.
	RejectedSince, RejectedLast int64
}

// HasRoom reports whether another request fits. A single one always does, whatever its size.
func (u *Usage) HasRoom(bytes, requestsMax, bytesMax int) bool {
	n := u.Requests.Load()
	return n < int64(requestsMax) && (n == 0 || u.Bytes.Load()+int64(bytes) <= int64(bytesMax))
}

// HasRoomForAll reports whether all queries of a [Batch], or all commands of a [Burst], fit.
func (u *Usage) HasRoomForAll(c *Request, requestsMax, bytesMax int) bool {
	return u.Requests.Load()+c.calls() <= int64(requestsMax) &&
		u.Bytes.Load()+int64(c.Bytes()) <= int64(bytesMax)
}

// Add counts a request until its Release.
func (u *Usage) Add(c *Request) {
	u.Requests.Add(c.calls())
	u.Bytes.Add(int64(c.Bytes()))
	c.usage.Store(u)
	if b := c.Burst(); b != nil {
		b.usage = u
	}
}

// calls returns the number of the program's calls that the request carries.
func (c *Request) calls() int64 {
	if b := c.Burst(); b != nil {
		return int64(len(b.Commands))
	}
	if c.Kind != Query {
		return 1
	}
	if b := c.Batch(); b != nil {
		return int64(b.Len()) - b.finished.Load()
	}
	return int64(max(querybatch.Len(c.Payload), 1))
}

// IsCounted reports whether a [Usage] counts the request.
func (c *Request) IsCounted() bool { return c.usage.Load() != nil }

// Release stops counting a request. Only the first call has an effect.
func (c *Request) Release() {
	switch u, b := c.usage.Swap(nil), c.Burst(); {
	case u == nil:
	case b != nil:
		for k := range b.Commands {
			c.ReleaseCommand(k)
		}
	default:
		u.Requests.Add(-c.calls())
		u.Bytes.Add(-int64(c.Bytes()))
	}
}

// Reject records a rejection at a tick.
func (u *Usage) Reject(clock int64) {
	if u.RejectedSince == 0 {
		u.RejectedSince = clock
	}
	u.RejectedLast = clock
}
