package durable

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// ErrInDoubt matches the error of a request that may have an effect, and ErrDiscarded that of one
// that its host has answered with a failure. A request with any other error has not run.
var (
	ErrInDoubt   = errors.New("no reply")
	ErrDiscarded = errors.New("the request has failed, and has had no effect")
)

const (
	// A request without a reply is sent again, because remoting may lose it. The pause doubles.
	resendPauseMin, resendPauseMax = time.Second, 4 * time.Second
	// The pause after a refusal doubles, too. A new route ends both.
	refusalPauseMin, refusalPauseMax = time.Millisecond, 200 * time.Millisecond
	// inboxSize is above the number of replies that arrive at once, except after a long delay.
	inboxSize = 4
)

// An exchange sends a request to each host of a partition, until one has answered. It belongs to
// one goroutine at a time.
type exchange struct {
	service *Service
	// partitionIn returns the partition, when their number is known.
	partitionIn func(count int) int
	// fill sets the body of an attempt, and reports whether a host may accept it.
	fill   func(*wire.Request, *clock) bool
	header map[string]string

	pid   *actor.PID
	inbox chan any
	// routes and route are those of the last try to send.
	routes    *routes
	route     Route
	partition int
	attempt   uint64
	// doubts are the attempts that may run: no host has refused them.
	doubts  []uint64
	refusal wire.Reply_Refusal
}

// newExchange returns an exchange that gets replies until it is closed.
func (s *Service) newExchange(partitionIn func(count int) int) *exchange {
	e := &exchange{service: s, partitionIn: partitionIn, inbox: make(chan any, inboxSize)}
	e.pid, _ = s.system.ProcessRegistry.Add(receiver(func(to *actor.PID, message any) {
		if to.RequestId == middlewareRequestID {
			message = middlewareReply{actor.UnwrapEnvelopeMessage(message)}
		}
		select {
		case e.inbox <- message:
		default:
		}
	}), s.newID())
	return e
}

func (e *exchange) close() { e.service.system.ProcessRegistry.Remove(e.pid) }

// findRoute reports whether the route has changed.
func (e *exchange) findRoute() bool {
	former := e.route
	e.routes, e.route = e.service.routes.Load(), Route{}
	if count := len(e.routes.hosts); count > 0 {
		if e.partition = e.partitionIn(count); e.partition < count {
			e.route = e.routes.hosts[e.partition]
		}
	}
	return e.route != former
}

// send makes an attempt, if the partition has a host.
func (e *exchange) send() {
	if e.findRoute(); e.route.Address == "" {
		return
	}
	e.attempt++
	request := &wire.Request{Partition: uint32(e.partition), Attempt: e.attempt}
	if e.fill(request, &e.routes.clocks[e.partition]) {
		e.doubts = append(e.doubts, e.attempt)
	}
	e.service.root.Send(actor.NewPID(e.route.Address, serviceName),
		&actor.MessageEnvelope{Header: maps.Clone(e.header), Message: request, Sender: e.pid})
}

// await follows send. It returns an outcome without a failure.
func (e *exchange) await(ctx context.Context) (*wire.Outcome, error) {
	resendPause, refusalPause := resendPauseMin, time.Duration(0)
	resend := time.NewTimer(resendPause)
	defer resend.Stop()
	for {
		select {
		case message := <-e.inbox:
			reply, ok := actor.UnwrapEnvelopeMessage(message).(*wire.Reply)
			if !ok {
				continue
			}
			if outcome, err := e.onReply(reply); outcome != nil || err != nil {
				return outcome, err
			}
			if reply.Attempt == e.attempt { // it was refused
				resend.Reset(refusalPause)
				refusalPause = min(max(2*refusalPause, refusalPauseMin), refusalPauseMax)
			}
		case <-e.routes.replaced:
			if e.findRoute() {
				e.send()
				resend.Reset(resendPause)
			}
		case <-resend.C:
			if len(e.doubts) > 0 {
				resendPause = min(2*resendPause, resendPauseMax)
			}
			e.send()
			resend.Reset(resendPause)
		case <-ctx.Done():
			return nil, e.giveUp(context.Cause(ctx))
		}
	}
}

// onReply returns neither an outcome nor an error if the exchange goes on.
func (e *exchange) onReply(reply *wire.Reply) (*wire.Outcome, error) {
	if reply.Time != 0 && e.partition < len(e.routes.clocks) {
		e.routes.clocks[e.partition].set(reply.Time)
	}
	switch {
	case reply.Outcome == nil:
		e.doubts = slices.DeleteFunc(e.doubts, func(a uint64) bool { return a == reply.Attempt })
		e.refusal = reply.Refusal
		if e.refusal == wire.Reply_EXPIRED && len(e.doubts) > 0 && reply.Attempt == e.attempt {
			return nil, e.giveUp(actor.ErrTimeout) // the outcome may be forgotten
		}
	case !reply.IsFinal && reply.Attempt != e.attempt:
	case reply.Outcome.Failure != "":
		return nil, fmt.Errorf("%w: %s", ErrDiscarded, reply.Outcome.Failure)
	default:
		return reply.Outcome, nil
	}
	return nil, nil
}

func (e *exchange) giveUp(cause error) error {
	switch {
	case len(e.doubts) > 0:
		return fmt.Errorf("%w from partition %d: %w", ErrInDoubt, e.partition, cause)
	case len(e.routes.hosts) == 0:
		return fmt.Errorf("%w: no partition is known yet: see Provider.Status", cause)
	case e.route.Address == "" || e.refusal == wire.Reply_NOT_HOSTED:
		return fmt.Errorf("%w: partition %d has no leader: see Provider.Status", cause, e.partition)
	}
	return cause
}
