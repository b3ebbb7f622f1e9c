package raft

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/node"
)

// A requestClass has its own limits. So waiting reads do not block proposals, and an overloaded
// leader can still transfer its leadership.
type requestClass uint8

const (
	proposals requestClass = iota
	reads
	administration

	requestClasses
)

func (c *request) class() requestClass {
	switch c.kind {
	case proposeRequest, openSessionRequest:
		return proposals
	case queryRequest, readyRequest:
		return reads
	default:
		return administration
	}
}

// A usage counts the admitted requests of one class and their bytes. A request counts until it is
// answered or, if the applier has it, until the applier drops it. So a machine that hangs holds no
// more than the limit.
type usage struct {
	requests, bytes atomic.Int64

	// rejectedSince is the tick of the first rejection since a request was last accepted, or zero,
	// and rejectedLast that of the last one. Owned by the raft actor.
	rejectedSince, rejectedLast int64
}

// adminMax limits the membership changes, leadership transfers and requested snapshots.
const adminMax = 1024

// minIndexLeadMax limits how far the minimum index of a read may be above the member's log. Such a
// read would wait until its deadline.
const minIndexLeadMax = 1 << 20

// validate returns the rejection of an invalid request, or nil. It sets the version of a command.
func (r *raftActor) validate(c *request) *Rejected {
	if add, ok := c.change.(*node.AddMember); ok {
		if err := r.cfg.checkAddress(add.Address); err != nil {
			return rejectInvalid("adding member %d: its address: %v", add.ID, err)
		}
	}
	if c.minIndex > minIndexLeadMax && c.minIndex-minIndexLeadMax > r.node.Status().LastIndex {
		return newRejected(Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED,
			"min_index %d is too far above index %d, the last that this member knows: is it an "+
				"index of this group?", c.minIndex, r.node.Status().LastIndex)
	}
	if c.kind != proposeRequest {
		return nil
	}
	if !c.hasVersion {
		c.version, c.hasVersion = r.cfg.Version, true
	}
	if len(c.payload) <= r.cfg.CommandBytesMax {
		return nil
	}
	command, _ := session.Decode(c.payload)
	if bytes := len(command.Data); bytes > r.cfg.CommandBytesMax {
		return newRejected(Code_TOO_LARGE, Outcome_NOT_APPLIED,
			"command of %d bytes exceeds the limit of %d", bytes, r.cfg.CommandBytesMax)
	}
	return nil
}

// checkCommand has the machine check a command once, as soon as the machine exists. It returns the
// rejection of an invalid one, or nil.
func (r *raftActor) checkCommand(c *request) *Rejected {
	isNewer := c.version > r.cfg.Version // dispatch rejects it
	if r.checker == nil || c.kind != proposeRequest || c.isChecked || isNewer {
		return nil
	}
	c.isChecked = true
	command, _ := session.Decode(c.payload)
	if err := callMachine("CheckCommand", func() (err error) {
		c.version, err = r.checker.CheckCommand(command.Data, c.version)
		return err
	}); err != nil {
		return rejectInvalid("proposing: %v", err)
	}
	return nil
}

// admit counts a request and sets its deadline, or returns its rejection.
func (r *raftActor) admit(c *request) *Rejected {
	if rejected := r.validate(c); rejected != nil {
		return rejected
	}
	u, requestsMax, bytesMax := &r.admitted.usage[c.class()], r.cfg.PendingMax,
		r.cfg.PendingBytesMax
	if c.class() == administration {
		requestsMax = adminMax
	}
	// An index after the log may never come, so such reads leave half of the room to others.
	isEarly := c.minIndex > 0 && c.minIndex > r.node.Status().LastIndex
	if isEarly {
		requestsMax, bytesMax = (requestsMax+1)/2, bytesMax/2
	}
	timeout := min(cmp.Or(c.timeout, r.cfg.RequestTimeout), timeoutMax)
	// No caller can abandon a request without a sender.
	if _, hasNoSender := c.responder.(*nilSender); isEarly || hasNoSender {
		timeout = min(timeout, r.cfg.RequestTimeout)
	}
	if !u.hasRoom(c.bytes(), requestsMax, bytesMax) {
		u.reject(r.clock)
		if c.class() == administration {
			return rejectOverloaded("too many administrative requests are pending")
		}
		return pendingFull
	}
	if len(r.admitted.open) >= max(r.admitted.compactAt, compactMin) {
		r.admitted.compact()
	}
	c.deadline = r.clock + int64(r.cfg.ticks(timeout)) + 1 // the first tick has partly passed
	r.admitted.open = append(r.admitted.open, c)
	u.requests.Add(1)
	u.bytes.Add(int64(c.bytes()))
	c.usage.Store(u)
	return nil
}

// hasRoom reports whether another request fits. A single one always does, whatever its size.
func (u *usage) hasRoom(bytes, requestsMax, bytesMax int) bool {
	n := u.requests.Load()
	return n < int64(requestsMax) && (n == 0 || u.bytes.Load()+int64(bytes) <= int64(bytesMax))
}

// release stops counting a request. Only the first call has an effect.
func (c *request) release() {
	if u := c.usage.Swap(nil); u != nil {
		u.requests.Add(-1)
		u.bytes.Add(-int64(c.bytes()))
	}
}

func (u *usage) reject(clock int64) {
	if u.rejectedSince == 0 {
		u.rejectedSince = clock
	}
	u.rejectedLast = clock
}

// reportOverload reports a problem if all requests of a class have been rejected for longer than
// the request timeout. The problem ends when a request is accepted, or when there has been no
// rejection for that time, so that a load balancer tries again. It is called in each tick.
func (r *raftActor) reportOverload() {
	timeout, isOverloaded := int64(r.cfg.ticks(r.cfg.RequestTimeout)), false
	for i := range r.admitted.usage {
		u := &r.admitted.usage[i]
		if r.clock-u.rejectedLast > timeout {
			u.rejectedSince = 0
		}
		isOverloaded = isOverloaded || u.rejectedSince > 0 &&
			u.rejectedLast-u.rejectedSince >= timeout
	}
	if isOverloaded == r.admitted.isOverloaded {
		return
	}
	r.admitted.isOverloaded = isOverloaded
	if isOverloaded {
		r.reportProblem(Problem_OVERLOADED, 0,
			"all proposals, or all reads, have been rejected as OVERLOADED for %v",
			r.cfg.RequestTimeout)
	} else {
		r.publishedStatus.resolve(Problem_OVERLOADED)
	}
}

// rejectUnqueued rejects a request that does not fit in the mailbox, and returns the reply for its
// sender. It runs on the sender's goroutine.
func (r *raftActor) rejectUnqueued(message any) (reply any) {
	switch m := message.(type) {
	case *GrantCredit:
		return nil // has no reply
	case *request:
		m.member = &r.stats
		m.reject(nil, mailboxFull)
		return nil
	case *forward:
		if m.reject(mailboxFull) {
			r.stats.recordRejected(Code_OVERLOADED)
		}
		return nil
	}
	r.stats.recordRejected(Code_OVERLOADED)
	if m, ok := message.(interface{ GetTag() uint64 }); ok {
		return withTag(mailboxFull, m.GetTag())
	}
	return mailboxFull
}

// isForLeader reports whether only the leader can execute the request.
func (c *request) isForLeader() bool {
	return c.class() == proposals || c.kind == changeRequest || c.kind == transferRequest
}

// admittedRequests are the admitted requests. Owned by the raft actor, except the counters in
// usage.
type admittedRequests struct {
	// open are the requests without a reply. Answered ones are removed in each tick, and when there
	// are compactAt requests.
	open      []*request
	compactAt int
	usage     [requestClasses]usage
	// hasAbandoned: the applier has answered requests that it has not dropped.
	hasAbandoned bool
	// isOverloaded: the problem is reported.
	isOverloaded bool
}

// compactMin is the number of requests from which on compact is worth its time.
const compactMin = 1024

// pending returns the number and the bytes of the proposals or the reads, whichever are more.
func (cs *admittedRequests) pending() (requests, bytes int64) {
	p, q := &cs.usage[proposals], &cs.usage[reads]
	return max(p.requests.Load(), q.requests.Load()), max(p.bytes.Load(), q.bytes.Load())
}

// timeoutMax limits the timeout of a request.
const timeoutMax = 24 * time.Hour

// compact removes the answered requests.
func (cs *admittedRequests) compact() {
	cs.open = slices.DeleteFunc(cs.open, func(c *request) bool {
		if !c.answered.Load() {
			return false
		}
		if !c.atApplier {
			c.release() // its client has canceled it
		} else if c.usage.Load() != nil {
			cs.hasAbandoned = true
		}
		return true
	})
	cs.compactAt = 2 * len(cs.open) // so that the cost per request is constant
}

// expire rejects the requests that have timed out. If it is safe to send a request again, it is
// also rejected when it was forwarded to an earlier leader, or when this member has no contact with
// any leader: the client then asks another member.
func (cs *admittedRequests) expire(
	system *actor.ActorSystem, clock int64, leader ID, isLeaderless bool,
) {
	for _, c := range cs.open {
		switch {
		case c.answered.Load():
		case c.deadline <= clock:
			c.reject(system, rejectTimedOut(c.outcome()))
		case c.atApplier || !c.submitted || !c.isIdempotent():
		case isLeaderless, c.forwardedTo != 0 && leader != 0 && c.forwardedTo != leader:
			c.reject(system, rejectUnreachable())
		}
	}
	cs.compact()
}

// dropAbandoned drops the requests whose senders do not exist any more. In another actor system, a
// sender exists as long as its connection.
func (cs *admittedRequests) dropAbandoned(system *actor.ActorSystem) {
	for _, c := range cs.open {
		if c.sender != nil && !c.answered.Load() {
			sender, exists := system.ProcessRegistry.Get(c.sender)
			if _, hasEnded := sender.(interface{ HasEnded() }); hasEnded || !exists {
				c.reject(system, rejectUnreachable())
			}
		}
	}
}

// failForwarded rejects the requests that were forwarded to an unreachable leader.
func (cs *admittedRequests) failForwarded(system *actor.ActorSystem, leader ID) {
	for _, c := range cs.open {
		if c.forwardedTo == leader {
			c.reject(system, rejectUnreachable())
		}
	}
}

// queries are the queries that need a read index. Owned by the raft actor.
type queries struct {
	pending []*request
	// waiting are the batches for which the node determines a read index, by the ID of the
	// ReadIndex.
	waiting map[uint64]queryBatch
	id      uint64
}

type queryBatch struct {
	requests []*request
	start    int64 // in ticks
}

// takeBatch assigns an ID to the pending queries.
func (q *queries) takeBatch(clock int64) (id uint64) {
	if q.waiting == nil {
		q.waiting = map[uint64]queryBatch{}
	}
	q.id++
	q.waiting[q.id], q.pending = queryBatch{q.pending, clock}, nil
	return q.id
}

// takeAnswered removes a batch, and returns its queries.
func (q *queries) takeAnswered(id uint64) []*request {
	batch := q.waiting[id]
	delete(q.waiting, id)
	return batch.requests
}

// removeExpired removes the answered queries. It returns those that have waited since before start:
// the leader may not receive this member's messages.
func (q *queries) removeExpired(start int64) (unconfirmed []*request) {
	for id, batch := range q.waiting {
		if batch.start < start {
			unconfirmed = append(unconfirmed, q.takeAnswered(id)...)
			continue
		}
		batch.requests = slices.DeleteFunc(batch.requests,
			func(c *request) bool { return c.answered.Load() })
		q.waiting[id] = batch
	}
	maps.DeleteFunc(q.waiting, func(_ uint64, b queryBatch) bool { return len(b.requests) == 0 })
	return unconfirmed
}

// mayLeadAtOnce reports whether the member may campaign when it starts. A lone founder on a network
// waits for an election timeout, because members of an existing group may contact it.
func (r *raftActor) mayLeadAtOnce() bool {
	_, isNetwork := r.cfg.Transport.(node.AddressedTransport)
	return !isNetwork || r.node.Status().LastIndex > 1 || r.node.Configuration().VoterCount() != 1
}
