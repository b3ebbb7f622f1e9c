package raftcluster

import (
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
)

// Each error of a request matches ErrNotDelivered or ErrUnknown. After its timeout, it also matches
// [actor.ErrTimeout].
var (
	// ErrNotDelivered means that no grain has seen the request.
	ErrNotDelivered = errors.New("not delivered")
	// ErrUnknown means that the request may have run, or may still run. It was not repeated.
	ErrUnknown = errors.New("the request may have run")
	// ErrUnknownKind is a cause of ErrNotDelivered.
	ErrUnknownKind = errors.New("no member has this kind")
)

var (
	errNoState  = errors.New("the cluster's raft group has not answered yet: see Provider.Status")
	errNoOwner  = errors.New("no process with this kind has a lease")
	errRejected = errors.New("the grain is moving, stops or fails to start, or its lease has ended")
	errGone     = errors.New("the lease of the grain's process has ended")
	errClosed   = errors.New("the provider is closed")
)

// backoffMin and backoffMax are the pauses after a rejection. A newer view ends them.
const backoffMin, backoffMax = time.Millisecond, 50 * time.Millisecond

// A request is sent until a grain may have seen it. It belongs to one goroutine at a time.
type request struct {
	router         *router
	kind, identity string
	message        any
	from           actor.SenderContext
	timeout        *time.Timer
	backoff        time.Duration

	// The present attempt.
	view    *view
	peer    *peer
	sender  *actor.PID
	replies <-chan any
}

func (r *router) newRequest(
	kind, identity string, message any, config *cluster.GrainCallConfig,
) *request {
	return &request{
		router: r, kind: kind, identity: identity, message: message, from: config.Context,
		timeout: time.NewTimer(config.Timeout), backoff: backoffMin,
	}
}

// do returns the grain's reply.
func (r *request) do() (any, error) {
	if err := r.send(); err != nil {
		return nil, err
	}
	return r.await()
}

// send waits for an owner that answers, and sends it the message.
func (r *request) send() error {
	if !utf8.ValidString(r.identity) { // remoting would lose all messages of the batch
		return r.fail(ErrNotDelivered, errors.New("the identity is invalid UTF-8"))
	}
	for {
		select {
		case <-r.router.closed:
			return r.fail(ErrNotDelivered, errClosed)
		default:
		}
		var err error
		r.view = r.router.current()
		switch r.peer, err = r.view.owner(r.kind, r.identity); {
		case err != nil:
			err = r.pause(nil, err)
		case !r.peer.hasAnswered.Load():
			err = r.probe()
		default:
			r.sender, r.replies = r.router.expect()
			to := destination{r.peer.lease, r.kind, r.identity}
			r.from.Send(r.peer.host, &actor.MessageEnvelope{
				Header:  map[string]string{destinationHeader: to.String()},
				Message: r.message, Sender: r.sender,
			})
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// await returns the reply after send. It sends the message again after each rejection.
func (r *request) await() (any, error) {
	for {
		reply, err := r.receive()
		if _, isDead := reply.(*actor.DeadLetterResponse); isDead {
			err = actor.ErrDeadLetter // the grain may have forwarded the request
		}
		if err != nil {
			return nil, r.fail(ErrUnknown, err)
		}
		if !isRejection(reply) {
			r.timeout.Stop()
			return reply, nil
		}
		if err := r.pause(time.After(r.backoff), errRejected); err != nil {
			return nil, err
		}
		r.backoff = min(2*r.backoff, backoffMax)
		if err := r.send(); err != nil {
			return nil, err
		}
	}
}

func (r *request) receive() (reply any, err error) {
	select {
	case reply = <-r.replies:
		return reply, nil
	case <-r.peer.gone:
		err = errGone
	case <-r.timeout.C:
		err = actor.ErrTimeout
	}
	if r.router.forget(r.sender) != nil {
		return nil, err
	}
	if err == actor.ErrTimeout {
		r.timeout.Reset(0) // the reply may be a rejection
	}
	return <-r.replies, nil
}

// probe waits until the peer rejects a message without a destination, or for a moment.
func (r *request) probe() error {
	sender, replies := r.router.expect()
	defer r.router.forget(sender)
	r.router.system.Root.RequestWithCustomSender(r.peer.host, &cluster.ActivationRequest{}, sender)
	select {
	case reply := <-replies:
		if isRejection(reply) {
			r.peer.hasAnswered.Store(true)
			return nil
		}
		return r.pause(time.After(backoffMax), r.unreachable())
	case <-time.After(time.Second): // remoting may have lost the message
		return nil
	case <-r.view.replaced:
		return nil
	case <-r.timeout.C:
		return r.timedOut(r.unreachable())
	}
}

func (r *request) unreachable() error {
	return fmt.Errorf("remoting does not reach %s", r.peer.host.Address)
}

// pause waits for a newer view, or for over. After the timeout, it returns an error with the cause.
func (r *request) pause(over <-chan time.Time, cause error) error {
	select {
	case <-over:
	case <-r.view.replaced:
	case <-r.router.closed:
	case <-r.timeout.C:
		return r.timedOut(cause)
	}
	return nil
}

func (r *request) timedOut(cause error) error {
	return r.fail(ErrNotDelivered, fmt.Errorf("%w: %w", actor.ErrTimeout, cause))
}

func (r *request) fail(outcome, cause error) error {
	r.timeout.Stop()
	return fmt.Errorf("raftcluster: grain %q of kind %q: %w: %w", r.identity, r.kind, outcome,
		cause)
}
