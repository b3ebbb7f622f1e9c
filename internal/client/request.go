package client

import (
	"context"
	"fmt"
	"math"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Call contains the arguments and options of a request. It travels as a whole from the caller to
// the request, so a new option needs a field here, and no change in the layers between.
type Call struct {
	// Context has the deadline and the trace.
	Context context.Context
	// Data is the command or the query. A command is copied before the call returns.
	Data []byte
	// Done gets the outcome exactly once, on any goroutine, and must not block. It may be nil.
	Done func(machine.Result, error)
	// Asker is zero unless an actor sends the command.
	Asker Asker
	// HasDefaultTimeout reports that the program has not chosen the deadline, so the client may
	// extend it.
	HasDefaultTimeout bool

	// waitsForRoom makes the request wait if the list is full, instead of failing.
	waitsForRoom bool
}

// A state is the stage of a request. The package comment describes the four states.
type state uint8

const (
	waiting state = iota
	queued
	inFlight
	finished
)

// A clientRequest is one request of a client, from its call to its one outcome. It takes any number
// of attempts, and each attempt is a request to a member.
//
// Once the request is in its list, the client's mutex guards all fields that change. Its methods
// expect that mutex to be held, unless they state otherwise.
type clientRequest struct {
	// Once a command is admitted, its Data is a copy that includes the header for id.
	Call
	// first is the first attempt. Later attempts repeat its arguments. Until the admission, the
	// Payload of a command is its [session.Draft].
	first request.Request
	list  *requestList
	// target is nil unless the caller cares which member answers.
	target *target
	// burst is nil unless this element of the list stands for several commands (burst.go).
	burst *burst
	// done is nil unless a goroutine waits for the outcome. It gets one token when the request
	// finishes.
	done chan struct{}
	// waitEnded is nil unless the request has to wait for room, and is closed when that wait ends.
	waitEnded chan struct{}

	older, newer *clientRequest
	// id identifies a command in its session. Every admitted request has a sequence.
	id session.CommandID
	// after is the sequence of the ordered command before this one, or zero.
	after uint64
	// attempt is the latest attempt.
	attempt attempt
	// dueAt is the time from which the request may be sent, by the worker's clock. It is the time at
	// which an ordered command was proposed, or the end of the backoff before a retry.
	dueAt         int64
	lastRejection *raftpb.Rejected
	// reply or err is the outcome of a finished request.
	reply attemptReply
	err   error

	// The small fields stand together to save memory, because there is a request for each command
	// in flight.

	// attemptsInDoubt counts the attempts that may have had an effect, or may still have one.
	attemptsInDoubt int32
	// bytes is the size of the command or the query, counted up to 2 GiB.
	bytes int32
	// depth is the number of ordered commands that were in flight at this command's last attempt,
	// including itself.
	depth uint16
	state state
	// isOrdered is true for a command of Ask or ProposeAsync. hasNoCallback is true if the program
	// has passed no callback, although tracing and the test kit may still set Done.
	isOrdered, hasNoCallback bool
	// hasGrace is true if the command may outlast its timeout by askGrace.
	hasGrace bool
	// isExpired is true if the context has ended. The callback then does not wait for earlier
	// callbacks.
	isExpired bool
	// isDropped is true if the test kit is about to fail the request, which must not be sent.
	isDropped bool
	// pauses counts the backoffs before retries, lateCount the attempts whose reply was overdue, and
	// quickRetries the retries without a backoff.
	pauses, lateCount, quickRetries uint8
	// detailBytes is DetailBytes of the reply.
	detailBytes uint8
}

// A target records the member that a request must go to, or that has answered it.
type target struct {
	// only is the only member to ask, or nil.
	only *actor.PID
	// origin is the member that has answered a query. It is written with the request's reply.
	origin Origin
}

// An attemptReply is the part of a request.Reply that contains a result. DetailBytes is kept in
// clientRequest.detailBytes, to save memory.
type attemptReply struct {
	Index  node.Index
	Term   node.Term
	Result []byte
}

// newRequest returns a new request. It copies a command, so the caller must not hold the mutex: an
// allocation may have to assist the garbage collector, and all other callers would wait for that.
func newRequest(l *requestList, kind request.Kind, call Call) *clientRequest {
	o := &clientRequest{
		Call: call, first: request.Request{Kind: kind}, list: l,
		bytes: int32(min(len(call.Data), math.MaxInt32)),
	}
	if kind == request.Propose {
		o.first.Payload = session.NewDraft(call.Data)
	}
	return o
}

// IgnoreDeadLetterLogging keeps commands out of Proto.Actor's logs.
func (*clientRequest) IgnoreDeadLetterLogging() {}

var _ request.Responder = (*clientRequest)(nil)

// isIdempotent reports whether the request can be sent again after an attempt of unknown outcome.
// The group applies a command once in a session, and accepts a membership change that was made
// already.
func (o *clientRequest) isIdempotent() bool {
	if o.first.Kind == request.Propose {
		return o.list.hasSessions
	}
	return o.first.Kind != request.Transfer && o.first.Kind != request.Snapshot
}

// onlyMember returns the only member to ask, or nil.
func (o *clientRequest) onlyMember() *actor.PID {
	if o.target == nil {
		return nil
	}
	return o.target.only
}

// OnReply implements [request.Responder]. It takes the mutex.
func (o *clientRequest) OnReply(answered *request.Request, r request.Reply) {
	c := o.list.client
	if r.Rejected != nil {
		c.worker.post(attemptRejected{o, answered, r.Rejected})
		return
	}
	c.recordTerm(r.Term)
	if o.takeResult(answered, r) {
		o.done <- struct{}{} // without the mutex: the woken goroutine may preempt this one
	}
}

// recordTerm records the term of a result. It needs no mutex.
func (c *Client) recordTerm(term node.Term) {
	c.leaders.record(term, 0, false)
	c.router.OnResult(term)
}

// takeResult finishes the request with a result. It takes the mutex, and reports whether the caller
// must send a token to o.done.
func (o *clientRequest) takeResult(answered *request.Request, r request.Reply) (isAwaited bool) {
	c := o.list.client
	c.mu.Lock()
	defer c.mu.Unlock()
	if o.state == finished {
		return false
	}
	a := o.attempt.find(answered)
	switch {
	case o.list.hasSessions: // only commands: one query's latency does not predict the next
		o.list.lastLatency = c.since(a.sentAt)
	case answered.Kind == request.OpenSession:
		c.commands.results.bytesMax = r.SessionBytesMax
	case answered.Kind == request.Query && o.target != nil:
		o.recordOrigin(a.to)
	}
	o.reply, o.detailBytes = attemptReply{r.Index, r.Term, r.Result}, r.DetailBytes
	return o.list.finish(o, nil)
}

// await returns the outcome of a request without a callback, and ends the request when its context
// is done. The caller does not hold the mutex.
func (o *clientRequest) await() (machine.Result, error) {
	canceled := o.Context.Done()
	if canceled == nil {
		<-o.done
		return o.result()
	}
	select {
	case <-o.done:
	case <-canceled:
		c := o.list.client
		c.mu.Lock()
		o.expire()
		c.mu.Unlock()
		<-o.done // take the token in any case: the next request reuses the channel
	}
	return o.result()
}

// expire fails a request whose context has ended.
func (o *clientRequest) expire() { o.fail(o.list.explainExpiry(o)) }

// fail finishes the request with an error, unless it has finished. The error is about cause, or
// about the last rejection if cause is nil.
func (o *clientRequest) fail(cause error) {
	l := o.list
	if o.state == finished {
		return
	}
	if cause != nil && l.obstacle != nil && o.state == queued && !o.isPaused() {
		o.lastRejection = l.obstacle
	}
	if l.finish(o, o.failure(cause)) {
		o.done <- struct{}{}
	}
}

// result returns the outcome of a finished request. It needs no mutex.
func (o *clientRequest) result() (machine.Result, error) {
	if o.err != nil {
		return machine.Result{}, o.err
	}
	return o.reply.result(o.detailBytes), nil
}

func (a *attemptReply) result(detailBytes uint8) machine.Result {
	r := request.Reply{Result: a.Result, DetailBytes: detailBytes}
	return machine.Result{Index: a.Index, Term: a.Term, Data: r.PlainResult(), Detail: r.Detail()}
}

// failure returns the error with which the request would fail now.
func (o *clientRequest) failure(cause error) error {
	outcome, sentinel := raftpb.Outcome_NOT_APPLIED, raftpb.ErrNotApplied
	if o.attemptsInDoubt > 0 && o.first.IsWrite() {
		outcome, sentinel = raftpb.Outcome_UNKNOWN, raftpb.ErrUnknown
	}
	if o.lastRejection == nil {
		return fmt.Errorf("raft: %s: %w: %w", o.describe(), sentinel, cause)
	}
	last := proto.CloneOf(o.lastRejection)
	last.Outcome = outcome // the outcome of all attempts together
	if isSilence(last) {
		last.Detail += o.list.client.adviceOnSilence(last)
	}
	rejected := last.Err()
	if cause == nil {
		return fmt.Errorf("raft: %s: %w", o.describe(), rejected)
	}
	return fmt.Errorf("raft: %s: %w; last rejection: %w", o.describe(), cause, rejected)
}

// explain is like failure, but takes the mutex. It is for a caller that stops waiting for a shared
// request.
func (o *clientRequest) explain(cause error) error {
	c := o.list.client
	c.mu.Lock()
	defer c.mu.Unlock()
	return o.failure(cause)
}

// describe names the operation in errors.
func (o *clientRequest) describe() string {
	return [...]string{
		request.Propose:     "proposing",
		request.OpenSession: "proposing",
		request.Query:       "querying",
		request.Ready:       "waiting for a member to be ready",
		request.Change:      "changing members",
		request.Transfer:    "transferring leadership",
		request.Snapshot:    "taking a snapshot",
	}[o.first.Kind]
}
