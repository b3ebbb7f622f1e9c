package client

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/registry"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/raftpb"
)

// A deletionInquiry finds out whether the members that a client cannot reach were deleted, so that
// the client does not wait for them in vain. It is safe for concurrent use.
type deletionInquiry struct {
	// answered is the id of the last group about which a process has answered, or zero.
	answered atomic.Uint64

	mu sync.Mutex
	// Guarded by mu.

	// asked is the group id of the current inquiry. sender receives the replies, until cancel is
	// called. Each group id needs its own sender, because a reply does not contain the id.
	asked  uint64
	sender *actor.PID
	cancel func()
}

// askForDeletion asks the processes of members whether they have deleted the group with this id.
func (c *Client) askForDeletion(id uint64, members ...*actor.PID) {
	d := &c.deletion
	d.mu.Lock()
	defer d.mu.Unlock()
	if id == 0 || c.isClosed() {
		return
	}
	if id != d.asked {
		d.unregister()
		d.asked = id
		d.sender, d.cancel = delivery.Callback(func(reply any, _ *actor.PID) {
			if m, ok := reply.(*raftpb.Deletion); ok && m.Deleted {
				c.router.SetDeleted(id)
			}
			d.answered.Store(id)
		}).Register(c.system, "deletion")
	}
	for _, m := range members {
		if !delivery.IsLocal(c.system, m) {
			agent := actor.NewPID(m.Address, registry.AgentName)
			delivery.Post(c.system, agent, &actor.MessageEnvelope{
				Message: &raftpb.GetDeletion{Group: actorname.GroupOf(m), GroupId: id},
				Sender:  d.sender,
			})
		}
	}
}

func (d *deletionInquiry) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unregister()
}

// unregister drops further replies. The caller holds mu.
func (d *deletionInquiry) unregister() {
	if d.cancel != nil {
		d.cancel()
	}
}

const (
	// A client asks whether its group was deleted every inquiryTicks, until suspicionTicks after a
	// process last reported that it has no member. One inquiry is not enough, because a member stops
	// before its process records the deletion.
	inquiryTicks, suspicionTicks = 10, 30
	// deletionPauses is the number of retry pauses that a request gets to find a new group of the
	// same name, before it fails with ErrDeleted.
	deletionPauses = 5
)

// suspectDeletion makes the next ticks ask whether the group was deleted. It is called when a
// process reports that it has no member.
func (w *clientWorker) suspectDeletion() { w.inquireUntil = w.clock.Ticks() + suspicionTicks }

// failIfDeleted fails the requests when they find no member because their group was deleted.
func (w *clientWorker) failIfDeleted(now int64) {
	c := w.client
	id := c.router.Group()
	isDeleted := c.router.IsDeleted(id)
	switch {
	case isDeleted && c.hasSearchedInVain():
		w.failAll(rafterr.ErrDeleted)
	case now < w.inquireAt:
	case isDeleted:
		w.inquireAt = now + inquiryTicks
		c.router.PollBy(now)
	case now < w.inquireUntil:
		w.inquireAt = now + inquiryTicks
		c.askForDeletion(id, c.router.Members()...)
	}
}

// failIfReplaced fails the requests when only an empty group answers in place of their group. That
// is intended after a deletion, so the processes first get suspicionTicks to report one.
func (w *clientWorker) failIfReplaced(now int64) {
	c := w.client
	switch id := c.router.Group(); {
	case c.router.IsDeleted(id) || !c.router.IsReplaced():
		w.replacedAt = noTime
	case w.replacedAt == noTime:
		w.replacedAt = now
		c.deletion.answered.Store(0)
		w.suspectDeletion()
	case c.deletion.answered.Load() != id:
		w.suspectDeletion()
	case now >= w.replacedAt+suspicionTicks && c.hasSearchedInVain():
		w.failAll(rafterr.ErrReplaced)
	}
}

// hasSearchedInVain reports whether any request has used up its deletionPauses without finding a
// new group of the same name.
func (c *Client) hasSearchedInVain() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.lists(), func(l *requestList) bool {
		return len(l.matching(func(o *clientRequest) bool {
			return o.state == queued && o.pauses >= deletionPauses
		})) > 0
	})
}
