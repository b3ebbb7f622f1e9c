package durable

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel/trace"

	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/platform/retry"
)

// ErrInDoubt means that a request may have taken effect. ErrDiscarded means that the leader has
// answered the request with a failure. After any other error, the request has not run.
var (
	ErrInDoubt   = errors.New("no reply")
	ErrDiscarded = errors.New("the request has failed, and has had no effect")
)

// ErrOrdinary means that a call has not run, and that its kind is no longer durable.
var ErrOrdinary = errors.New("the kind is not durable")

const (
	// A request without a reply is sent again, because remoting may lose it. The pause doubles.
	resendPauseMin, resendPauseMax = time.Second, 4 * time.Second
	// The pause after a rejection doubles, too. A new route ends either pause.
	refusalPauseMin, refusalPauseMax = time.Millisecond, 200 * time.Millisecond
	// inboxSize exceeds the number of replies that arrive together, except after a long delay.
	inboxSize = 4
)

// An exchange sends one request to a partition, and retries it across leader changes until it is
// answered. One goroutine at a time may use it.
type exchange struct {
	service *Service
	subject subject
	header  map[string]string
	// end is the time at which the exchange gives up, or zero.
	end time.Time
	// span is nil outside of a trace.
	span trace.Span

	id    uint64
	inbox chan any
	// routes and route are the results of the last findRoute.
	routes    *routes
	route     Route
	partition int
	attempt   uint64
	// unansweredAttempts lists the attempts that may run or have run, because no leader has
	// rejected them.
	unansweredAttempts []uint64
	refusal            wire.Reply_Refusal
	// acknowledgeTo is the address at which the accepted reply wants an acknowledgement, or empty.
	acknowledgeTo string
}

// A subject is the request that an exchange sends: a call, mail for a different partition, or any
// other request that is safe to retry.
type subject interface {
	// partitionIn returns the target partition, given the number of partitions.
	partitionIn(count int) int
	// fill sets the body of an attempt, and reports whether a leader may accept it.
	fill(*wire.Request, *clock) (mayRun bool)
}

// open initializes a zero exchange, and registers it for replies until close.
func (e *exchange) open(s *Service, about subject) {
	e.service, e.subject, e.inbox = s, about, make(chan any, inboxSize)
	e.id = s.replies.add(e.inbox)
	e.attempt = e.id
}

func (e *exchange) close() { e.service.replies.remove(e.id) }

// findRoute looks up the partition's current route, and reports whether it has changed.
func (e *exchange) findRoute() bool {
	former := e.route
	e.routes, e.route = e.service.routes.Load(), Route{}
	if count := len(e.routes.leaders); count > 0 {
		if e.partition = e.subject.partitionIn(count); e.partition < count {
			e.route = e.routes.leaders[e.partition]
		}
	}
	if e.span != nil && former.Epoch != 0 && e.route.Epoch != former.Epoch {
		e.recordRoute()
	}
	return e.route != former
}

// send makes an attempt, if the partition has a leader.
func (e *exchange) send() {
	if e.findRoute(); e.route.Address == "" {
		return
	}
	if e.span != nil && e.attempt != e.id {
		e.recordRetry()
	}
	e.attempt += attemptStep
	request := &wire.Request{Partition: uint32(e.partition), Attempt: e.attempt}
	if e.subject.fill(request, &e.routes.clocks[e.partition]) {
		e.unansweredAttempts = append(e.unansweredAttempts, e.attempt)
	}
	e.service.root.Send(e.routes.services[e.partition], &actor.MessageEnvelope{
		Header: maps.Clone(e.header), Message: request, Sender: e.routes.sender,
	})
}

// refusalPause returns the backoff after a rejection, given the number of earlier rejections. The
// first retry is immediate.
func refusalPause(earlier int) time.Duration {
	if earlier == 0 {
		return 0
	}
	return retry.Backoff(refusalPauseMin, refusalPauseMax, earlier-1)
}

// await waits for the outcome after send, and retries as needed. It returns a failure in the
// outcome as an error.
func (e *exchange) await(ctx context.Context) (*wire.Outcome, error) {
	resendPause, resends, refusals := resendPauseMin, 0, 0
	resend := time.NewTimer(e.limit(resendPause))
	defer resend.Stop()
	for {
		select {
		case message := <-e.inbox:
			reply, ok := message.(*wire.Reply)
			if !ok {
				continue
			}
			if outcome, err := e.onReply(reply); outcome != nil || err != nil {
				return outcome, err
			}
			if reply.Attempt == e.attempt { // the latest attempt was rejected
				resend.Reset(e.limit(refusalPause(refusals)))
				refusals++
			}
		case <-e.routes.replaced:
			if e.findRoute() {
				e.send()
				resend.Reset(e.limit(resendPause))
			}
		case <-resend.C:
			if !e.end.IsZero() && time.Until(e.end) <= 0 {
				return nil, e.giveUp(actor.ErrTimeout)
			}
			if len(e.unansweredAttempts) > 0 {
				resends++
				resendPause = retry.Backoff(resendPauseMin, resendPauseMax, resends)
			} else if c, isCall := e.subject.(*Call); isCall && e.service.IsOrdinary(c.to.Kind) {
				return nil, ErrOrdinary
			}
			e.send()
			resend.Reset(e.limit(resendPause))
		case <-ctx.Done():
			return nil, e.giveUp(context.Cause(ctx))
		}
	}
}

// limit caps a pause at e.end, so that one timer serves for both retries and the timeout.
func (e *exchange) limit(pause time.Duration) time.Duration {
	if e.end.IsZero() {
		return pause
	}
	return min(pause, time.Until(e.end))
}

// onReply handles a reply. It returns nil, nil if the exchange has to keep waiting.
func (e *exchange) onReply(reply *wire.Reply) (*wire.Outcome, error) {
	if reply.Time != 0 && e.partition < len(e.routes.clocks) {
		e.routes.clocks[e.partition].set(reply.Time)
	}
	switch {
	case reply.Outcome == nil:
		e.unansweredAttempts = slices.DeleteFunc(e.unansweredAttempts,
			func(a uint64) bool { return a == reply.Attempt })
		e.refusal = reply.Refusal
		if e.refusal == wire.Reply_EXPIRED && len(e.unansweredAttempts) > 0 &&
			reply.Attempt == e.attempt {
			return nil, e.giveUp(actor.ErrTimeout) // an attempt may have run, and its outcome expired
		}
	case !reply.IsFinal && reply.Attempt != e.attempt:
	case reply.Outcome.Failure != "":
		return nil, fmt.Errorf("%w: %s", ErrDiscarded, reply.Outcome.Failure)
	default:
		e.acknowledgeTo = reply.AcknowledgeTo
		return reply.Outcome, nil
	}
	return nil, nil
}

func (e *exchange) giveUp(cause error) error {
	switch obstacle := e.service.Obstacle(e.partition); {
	case len(e.unansweredAttempts) > 0:
		return fmt.Errorf("%w from partition %d: %w", ErrInDoubt, e.partition, cause)
	case obstacle != "":
		return fmt.Errorf("%w: %s", cause, obstacle)
	case len(e.routes.leaders) == 0:
		return fmt.Errorf("%w: no partition is known yet: see Provider.Status", cause)
	case e.route.Address == "" || e.refusal == wire.Reply_NOT_HOSTED:
		return fmt.Errorf("%w: partition %d has no leader: see Provider.Status", cause, e.partition)
	}
	return cause
}
