package client

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/askqueue"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A clientRequest is one request of a client, from its start to its one outcome. It takes any
// number of attempts, and each attempt is a request to a member. The goroutine that starts the
// request makes the first one, and the client's worker makes all others. For a command that passes
// through the sendQueue, the queue's sender makes them.
//
// The worker ends a request with a callback. For any other, the first of these ends it: a
// successful attempt, the worker, or the goroutine that waits, when its context is done.
type clientRequest struct {
	// first is the first attempt. All others ask for the same.
	first    request.Request
	inflight *inflightRequests
	// target is nil unless the caller cares which member answers.
	target *target

	// ctx has the trace. Use limit for its end. asker is zero unless an actor has sent a command.
	ctx   context.Context
	asker askqueue.Asker
	// done gets a token when the request has ended, for the goroutine that waits. If it is nil,
	// callback is called.
	done     chan struct{}
	callback func(machine.Result, error)

	// older and newer are the neighbors in flight. Guarded by inflight.mu.
	older, newer *clientRequest
	// after is the sequence of the ordered command before this one, or zero. Guarded by
	// inflight.mu.
	after uint64

	// The fields from here to time pass from the goroutine that starts the request to the worker.
	// attempt publishes them to the worker's checks.

	// id identifies a command in its session. Every request in flight has a sequence.
	id session.CommandID
	// payload is the encoded command, or the question.
	payload []byte
	to      *destination
	// time is when the attempt was sent, or when the next one is due, by the worker's clock. Before
	// the first attempt of an ordered command, it is when the client has accepted that.
	time atomic.Int64

	// reply is written by the goroutine that sets late to settled.
	reply attemptReply
	// err is the error of a request that has ended, or nil.
	err error

	// attempt is the one in flight, or nil. late are earlier ones that may still get a reply.
	attempt       atomic.Pointer[request.Request]
	late          atomic.Pointer[lateAttempt]
	lastRejection atomic.Pointer[raftpb.Rejected]

	// Small fields stand together, as in a request.

	// inDoubt counts the attempts that may have had an effect, or may still have one.
	inDoubt  atomic.Int32
	hasEnded atomic.Bool
	// hasReply: reply is complete, and waits for the worker.
	hasReply atomic.Bool
	// bytes is the size of the command or the question, counted up to 2 GiB. Constant.
	bytes int32
	// callbackNumber counts the earlier ordered commands with a callback. isOrdered: the request is
	// a command of ProposeAsync. skipsQueue: the first attempt need not wait. All three are
	// constant after the admission.
	callbackNumber        uint32
	isOrdered, skipsQueue bool
	// hasNoCallback: the program has passed none with an ordered command. Constant.
	hasNoCallback bool
	// grace changes only at the first attempt, with inflight.mu held, and before ctx is done.
	grace graceState
	// depth counts the commands in flight at the last attempt of an ordered one, itself included.
	// Guarded by inflight.mu.
	depth uint16
	// isQueued: the command is in the sendQueue. isResolved: the other commands take its outcome
	// into account. Guarded by inflight.mu.
	isQueued, isResolved bool
	// The worker counts pauses, late attempts, and retries without a pause.
	pauses, lateCount, quickRetries uint8
	// detailBytes belongs to reply.
	detailBytes uint8
}

// A target has the member of a request.
type target struct {
	// only is the only member to ask, or nil.
	only *actor.PID
	// origin is the member that has answered a query. It is written with the request's reply.
	origin Origin
}

// An attemptReply is the request.Reply with a result, without its small field.
type attemptReply struct {
	Index  node.Index
	Term   node.Term
	Result []byte
}

// IgnoreDeadLetterLogging keeps commands out of Proto.Actor's logs.
func (*clientRequest) IgnoreDeadLetterLogging() {}

var _ request.Responder = (*clientRequest)(nil)

// isIdempotent reports whether the request can be sent again after an attempt of unknown outcome.
// The group applies a command once in a session, and accepts a membership change that was made
// already.
func (o *clientRequest) isIdempotent() bool {
	if o.first.Kind == request.Propose {
		return o.inflight.sessions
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

// encode sets the payload of a proposal. The sendQueue encodes the command again for another id.
func (o *clientRequest) encode(command []byte) {
	switch {
	case o.first.Kind != request.Propose:
	case o.id.Session == 0:
		o.payload = session.EncodeCommand(command)
	default:
		o.payload = session.EncodeSessionCommand(o.id, command)
	}
}

// newAttempt returns another attempt: a member may still hold the one before.
func (o *clientRequest) newAttempt() *request.Request {
	return &request.Request{
		Kind: o.first.Kind, Change: o.first.Change,
		AllowStale: o.first.AllowStale, MinIndex: o.first.MinIndex,
	}
}

// send makes an attempt.
func (o *clientRequest) send(attempt *request.Request) {
	c := o.inflight.client
	to := c.route.Load()
	if o.onlyMember() != nil {
		to = c.resolve(o.onlyMember())
	} else if attempt.AllowStale {
		to = o.localDestination()
	} else if c.term != 0 && attempt.Kind == request.Propose {
		to, attempt.IsFenced, attempt.Term = c.fenced, true, c.term
	}
	if attempt.Batch() == nil {
		attempt.Responder = o
	}
	attempt.Payload, attempt.Timeout = o.payload, o.timeout(to.isLocal)
	if c.version != nil && attempt.Kind == request.Propose {
		attempt.Version, attempt.HasVersion = *c.version, true
	}
	o.to = to
	o.time.Store(c.worker.clock.Ticks())
	o.inDoubt.Add(1)
	o.attempt.Store(attempt) // from now on the worker may end this attempt, and make another one
	if !o.hasEnded.Load() {  // otherwise its error may say that no attempt was made
		to.send(attempt)
	}
}

// OnReply implements responder.
func (o *clientRequest) OnReply(attempt *request.Request, r request.Reply) {
	worker := o.inflight.client.worker
	if r.Rejected != nil {
		if !o.hasEnded.Load() {
			worker.post(attemptRejected{o, attempt, r.Rejected})
		}
		return
	}
	worker.onResult(r.Term)
	if attempt.Kind == request.OpenSession {
		worker.client.proposals.setSessionBytesMax(r.SessionBytesMax)
	}
	late := o.late.Swap(settled)
	if late == settled {
		return
	}
	o.recordReplyTime(attempt, late)
	if o.target != nil && attempt.Kind == request.Query {
		o.recordOrigin(attempt, late)
	}
	if late != nil {
		o.cancelAttempts(late)
	}
	o.reply, o.detailBytes = attemptReply{r.Index, r.Term, r.Result}, r.DetailBytes
	if o.callback != nil {
		o.hasReply.Store(true)
		worker.post(resultArrived{o})
	} else if o.hasEnded.CompareAndSwap(false, true) {
		worker.complete(o)
	}
}

// wait waits for the end, or ends the request when its context is done.
func (o *clientRequest) wait() {
	canceled := o.ctx.Done()
	if canceled == nil {
		<-o.done
		return
	}
	select {
	case <-o.done:
	case <-canceled:
		if !o.end(o.ctx.Err()) {
			<-o.done
		}
	}
}

// end ends the request with an error, and reports whether it had not ended before. The error is
// about cause, or about the last rejection if that is nil. Ended is set before the outcome is read:
// an attempt that begins at the same time is either counted in the outcome, or not sent.
func (o *clientRequest) end(cause error) bool {
	if !o.hasEnded.CompareAndSwap(false, true) {
		return false
	}
	o.cancelAttempts(o.late.Swap(settled))
	if obstacle := o.inflight.obstacleOf(o); obstacle != nil && cause != nil {
		o.lastRejection.Store(obstacle)
	}
	o.err = o.failure(cause)
	return true
}

// result returns the outcome of a request that has ended.
func (o *clientRequest) result() (machine.Result, error) {
	if o.err != nil {
		return machine.Result{}, o.err
	}
	r := request.Reply{Result: o.reply.Result, DetailBytes: o.detailBytes}
	return machine.Result{
		Index: o.reply.Index, Term: o.reply.Term, Data: r.PlainResult(), Detail: r.Detail(),
	}, nil
}

func (o *clientRequest) failure(cause error) error {
	outcome, sentinel := raftpb.Outcome_NOT_APPLIED, raftpb.ErrNotApplied
	if o.inDoubt.Load() > 0 && o.first.IsWrite() {
		outcome, sentinel = raftpb.Outcome_UNKNOWN, raftpb.ErrUnknown
	}
	last := o.lastRejection.Load()
	if last == nil {
		return fmt.Errorf("raft: %s: %w: %w", o.describe(), sentinel, cause)
	}
	last = proto.CloneOf(last)
	last.Outcome = outcome // of all attempts
	if isSilence(last) {
		last.Detail += o.inflight.client.adviceOnSilence(last)
	}
	rejected := last.Err()
	if cause == nil {
		return fmt.Errorf("raft: %s: %w", o.describe(), rejected)
	}
	return fmt.Errorf("raft: %s: %w; last rejection: %w", o.describe(), cause, rejected)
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
