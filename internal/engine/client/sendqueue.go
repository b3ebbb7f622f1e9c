package client

import (
	"cmp"
	"slices"

	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/session"
)

// A sendQueue has the commands whose next attempt is due, and waits for a session, for room among
// the session's results, for an earlier command, or for the group's pace (pace.go). Guarded by the
// mu of its inflightRequests.
//
// Ordered commands must leave in the order of their sequences, but no caller may wait for another,
// and sending can run the application's code. So one goroutine at a time is the sender. It sends,
// without the lock, its own command and those that other goroutines add meanwhile.
type sendQueue struct {
	// ordered and unordered are sorted by sequence. They are apart, because a call of Propose does
	// not wait for the predecessor of an ordered command.
	ordered, unordered []*clientRequest
	isSending          bool
	// isWorkerWoken: the worker has a commandsWait in its mailbox.
	isWorkerWoken bool
	// session is the open one, or zero.
	session uint64
	results resultWindow
	order   commandOrder
	// lastUnawaited is the sequence of the newest ordered command without a callback, and
	// lastExpiring that of the newest one that ends with its caller's context.
	lastUnawaited, lastExpiring uint64
}

// commandsWait has the worker send the queued commands, or open a session for them.
type commandsWait struct{}

func (q *sendQueue) isIdle() bool { return len(q.ordered)+len(q.unordered) == 0 && !q.isSending }

func (q *sendQueue) recordUnawaited(o *clientRequest) {
	if o.isUnawaited() {
		q.lastUnawaited = o.id.Sequence
		if !o.asker.IsActor() {
			q.lastExpiring = o.id.Sequence
		}
	}
}

// find returns the line of a command, and its position there.
func (q *sendQueue) find(o *clientRequest) (line *[]*clientRequest, position int) {
	line = &q.unordered
	if o.isOrdered {
		line = &q.ordered
	}
	position, _ = slices.BinarySearchFunc(*line, o.id.Sequence,
		func(queued *clientRequest, sequence uint64) int {
			return cmp.Compare(queued.id.Sequence, sequence)
		})
	return line, position
}

func (q *sendQueue) add(o *clientRequest) {
	if !o.hasEnded.Load() {
		line, k := q.find(o)
		*line, o.isQueued = slices.Insert(*line, k, o), true
	}
}

func (q *sendQueue) remove(o *clientRequest) {
	if !o.isQueued {
		return
	}
	o.isQueued = false
	if line, k := q.find(o); k == 0 && len(*line) > 1 { // without moving the others
		(*line)[0] = nil
		*line = (*line)[1:]
	} else {
		*line = slices.Delete(*line, k, k+1)
	}
}

// enqueue adds a command for the worker, which sends it at the end of its turn.
func (f *inflightRequests) enqueue(o *clientRequest) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queue.add(o)
}

// sendInTurn adds a new command, and sends it unless it has to wait.
func (f *inflightRequests) sendInTurn(o *clientRequest) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queue.add(o)
	f.sendQueued()
	f.wakeWorker()
}

// flush sends the commands that need not wait. Only the worker calls it.
func (f *inflightRequests) flush() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queue.isWorkerWoken = false
	f.sendQueued()
}

// setSession sets the session that has been opened.
func (f *inflightRequests) setSession(id uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queue.session, f.obstacle = id, nil
}

// dropSession forgets a session that has expired, unless another has replaced it.
func (f *inflightRequests) dropSession(id uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.queue.session == id {
		f.queue.session = 0
	}
}

// awaitsSession reports whether a session has to be opened.
func (f *inflightRequests) awaitsSession() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.firstLacksSession()
}

// The remaining methods are called with mu held.

// sendQueued releases mu during each attempt.
func (f *inflightRequests) sendQueued() {
	if f.queue.isSending {
		return
	}
	f.queue.isSending = true
	defer func() { f.queue.isSending = false }()
	for o := f.nextToSend(); o != nil; o = f.nextToSend() {
		f.queue.remove(o)
		f.send(o)
	}
}

func (f *inflightRequests) send(o *clientRequest) {
	encodedID, lowest := o.id, f.lowestSequence()
	if f.sessions {
		o.id.Session, o.id.Lowest = f.sessionOf(o), lowest
	}
	attempt := &o.first
	if o.to != nil {
		attempt = o.newAttempt()
	} else if f.grantsGrace(o) {
		o.grace = graceGranted
	}
	if o.isOrdered {
		attempt.Order = request.Order{
			// The commands of an expired session have no effect, so they must count for no other.
			Stream: cmp.Or(o.id.Session, f.client.stream),
			Number: o.id.Sequence, After: o.predecessor(lowest),
		}
		f.queue.order.sent, o.depth = o.id.Sequence, uint16(f.sentCount())
	}
	f.mu.Unlock()
	defer f.mu.Lock()
	if o.id != encodedID {
		c, _ := session.Decode(o.payload)
		o.encode(c.Data)
	}
	o.send(attempt)
}

// nextToSend returns the oldest command that need not wait, or nil.
func (f *inflightRequests) nextToSend() (next *clientRequest) {
	q := &f.queue
	if len(q.unordered) > 0 && f.sessionAllows(q.unordered[0]) {
		next = q.unordered[0]
	}
	if len(q.ordered) > 0 {
		o := q.ordered[0]
		isOlder := next == nil || o.id.Sequence < next.id.Sequence
		if isOlder && f.sessionAllows(o) && q.order.allows(o, f.lowestSequence()) &&
			f.judge(o) == sendNow {
			return o
		}
	}
	return next
}

// sessionOf returns the session for the next attempt of a command, or zero. A command that may have
// had an effect stays in its session.
func (f *inflightRequests) sessionOf(o *clientRequest) uint64 {
	if o.inDoubt.Load() > 0 {
		return o.id.Session
	}
	return f.queue.session
}

func (f *inflightRequests) lacksSession(o *clientRequest) bool {
	return f.sessions && f.sessionOf(o) == 0
}

func (f *inflightRequests) firstLacksSession() bool {
	q := &f.queue
	return len(q.ordered) > 0 && f.lacksSession(q.ordered[0]) ||
		len(q.unordered) > 0 && f.lacksSession(q.unordered[0])
}

// sessionAllows reports whether a command has a session with room for its result, or needs none.
func (f *inflightRequests) sessionAllows(o *clientRequest) bool {
	return !f.sessions ||
		f.sessionOf(o) != 0 && f.queue.results.hasRoom(o.id.Sequence-f.lowestSequence())
}

// wakeWorker gives the worker a turn if a queued command needs one.
func (f *inflightRequests) wakeWorker() {
	q := &f.queue
	if q.isWorkerWoken || q.isIdle() || q.isSending {
		return
	}
	if f.firstLacksSession() || f.nextToSend() != nil ||
		len(q.ordered) > 0 && f.judge(q.ordered[0]) == tooLate {
		q.isWorkerWoken = true
		f.client.worker.post(commandsWait{})
	}
}
