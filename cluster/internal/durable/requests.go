package durable

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/chain"
	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

const (
	// deadlineMargin is added to a deadline, because the caller's estimate of the partition's time
	// may lag.
	deadlineMargin = time.Second
	// retentionMax limits the time for which an outcome is stored, whatever the timeout is.
	retentionMax = 10 * time.Minute
)

// A Call is a request in progress to a durable grain. Its owner must call Await exactly once.
type Call struct {
	exchange exchange
	// pid belongs to this call alone. Its ID identifies the call at the leader.
	pid *actor.PID
	to  store.Name
	// One of letter and answer is set when the message has passed the caller's middleware.
	letter *wire.Letter
	answer *middlewareReply
	// deadline is the deadline that the attempts carry, in the partition's time.
	deadline uint64
	origin   wire.Call_Origin
	// parent contains the caller's span. If it is nil, the span comes from the message's headers.
	parent context.Context
}

// Every attempt needs the headers that the caller's middleware adds. So Begin first sends the
// message through the middleware to the call's own PID. The middleware may also answer in place of
// the grain, so the sender is the same PID. middlewareRequestID in the sender distinguishes such an
// answer from the message.
const middlewareRequestID = 1

type middlewareReply struct{ message any }

// Begin sends a message to a grain. It does not use from after it returns. parent contains the
// caller's span, or is nil.
func (s *Service) Begin(
	parent context.Context, from actor.SenderContext, kind, identity string, message any,
	timeout time.Duration,
) (*Call, error) {
	c := &Call{
		to: store.Name{Kind: kind, Identity: identity}, origin: s.Chains.OriginOfCall(),
		parent: parent,
	}
	e := &c.exchange
	e.open(s, c)
	e.end = time.Now().Add(timeout)
	c.pid, _ = s.system.ProcessRegistry.Add(receiver(c.receive), s.newID())
	sender := &actor.PID{Address: c.pid.Address, Id: c.pid.Id, RequestId: middlewareRequestID}
	from.Send(c.pid, &actor.MessageEnvelope{Message: message, Sender: sender})
	if len(e.inbox) == 0 {
		return c, nil
	}
	if err := c.onMiddleware(<-e.inbox); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *Call) close() {
	c.exchange.close()
	c.exchange.service.system.ProcessRegistry.Remove(c.pid)
	c.acknowledge()
}

// receive receives the message that the caller's middleware has passed on, or the middleware's own
// answer.
func (c *Call) receive(to *actor.PID, message any) {
	if to.RequestId == middlewareRequestID {
		message = middlewareReply{actor.UnwrapEnvelopeMessage(message)}
	}
	select {
	case c.exchange.inbox <- message:
	default:
	}
}

// onMiddleware sends the first attempt, unless the middleware has answered.
func (c *Call) onMiddleware(output any) (err error) {
	if reply, ok := output.(middlewareReply); ok {
		c.answer = &reply
		return nil
	}
	envelope := actor.WrapEnvelope(output)
	if c.letter, err = newLetter(c.to, envelope.Message); err == nil {
		c.exchange.header = envelope.Header
		c.beginSpan(envelope.Header)
		c.exchange.send()
	}
	return err
}

func (c *Call) partitionIn(count int) int { return partitionOf(c.to.Identity, count) }

// fill computes a new deadline unless an earlier attempt may still run. The partition's time is
// unknown before its first reply, so the deadline is then zero. The leader rejects that attempt,
// and its reply contains the time.
func (c *Call) fill(request *wire.Request, partition *clock) (mayRun bool) {
	isRepeated := len(c.exchange.unansweredAttempts) > 0
	if !isRepeated {
		c.deadline = 0
		if now := partition.now(); now != 0 {
			left := min(max(time.Until(c.exchange.end), 0), retentionMax)
			c.deadline = now + uint64(left+deadlineMargin)
		}
	}
	if isRepeated && c.origin == wire.Call_ORIGIN_UNSPECIFIED { // for a leader of release 0.12
		c.origin = chain.TurnOnStack()
	}
	request.Body = &wire.Request_Call{Call: &wire.Call{
		Letter: c.letter, Id: c.pid.Id, Deadline: c.deadline, IsRepeated: isRepeated,
		Origin: c.origin,
	}}
	return c.deadline != 0
}

// Await returns the grain's response. It also returns when ctx ends.
func (c *Call) Await(ctx context.Context) (result any, err error) {
	defer c.close()
	defer func() { c.endSpan(result, err) }()
	if c.letter == nil && c.answer == nil {
		if err := c.awaitMiddleware(ctx); err != nil {
			return nil, err
		}
	}
	if c.answer != nil {
		return c.answer.message, nil
	}
	outcome, err := c.exchange.await(ctx)
	if err != nil {
		return nil, err
	}
	response, err := outcome.Response.UnmarshalNew()
	if err != nil {
		return nil, fmt.Errorf("%w that this program can decode, although the grain has responded "+
			"with a %s: %w", ErrInDoubt, outcome.Response.MessageName(), err)
	}
	return response, nil
}

// Header returns the headers that the caller's middleware has added. Call it after Await.
func (c *Call) Header() map[string]string { return c.exchange.header }

// awaitMiddleware waits for a middleware that forwards or answers the message asynchronously.
func (c *Call) awaitMiddleware(ctx context.Context) error {
	ctx, cancel := context.WithDeadlineCause(ctx, c.exchange.end, actor.ErrTimeout)
	defer cancel()
	select {
	case output := <-c.exchange.inbox:
		return c.onMiddleware(output)
	case <-ctx.Done():
		return fmt.Errorf("%w: the caller's middleware has not passed the message on",
			context.Cause(ctx))
	}
}

// A repeatable is the [subject] of a request whose attempts are all alike.
type repeatable struct {
	partition int
	request   *wire.Request
}

func (r repeatable) partitionIn(int) int { return r.partition }

func (r repeatable) fill(request *wire.Request, _ *clock) (mayRun bool) {
	request.Body = r.request.Body
	return true
}

// request sends a request that is safe to retry to a partition, and waits for the outcome.
func (s *Service) request(
	ctx context.Context, partition int, body *wire.Request,
) (*wire.Outcome, error) {
	return s.exchange(ctx, repeatable{partition, body})
}

func (s *Service) exchange(ctx context.Context, about subject) (*wire.Outcome, error) {
	var e exchange
	e.open(s, about)
	defer e.close()
	e.send()
	return e.await(ctx)
}

// sendMail sends mail until the receiver has committed it. It returns false if ctx ends first.
func (s *Service) sendMail(ctx context.Context, mail outgoingMail) bool {
	for {
		_, err := s.exchange(ctx, mail)
		if err == nil || ctx.Err() != nil {
			return err == nil
		}
		s.Logger.Error("a partition does not accept mail", "partition", mail.to, "error", err)
		select {
		case <-time.After(retryPauseMax):
		case <-ctx.Done():
		}
	}
}

func failureID(partition int, number uint64) string {
	return fmt.Sprintf("%d-%s", partition, strconv.FormatUint(number, 36))
}

// Drop removes the message with the ID of a [Failure].
func (s *Service) Drop(ctx context.Context, id string) error {
	drop := &wire.Drop{}
	return s.requestDrop(ctx, id, drop, &wire.Request{Body: &wire.Request_Drop{Drop: drop}})
}

// Skip is like Drop, but a periodic reminder continues with its next tick.
func (s *Service) Skip(ctx context.Context, id string) error {
	skip := &wire.Drop{}
	return s.requestDrop(ctx, id, skip, &wire.Request{Body: &wire.Request_Skip{Skip: skip}})
}

// requestDrop parses a failure ID, stores its number in body, and sends request to its partition.
// body must be part of request.
func (s *Service) requestDrop(
	ctx context.Context, id string, body *wire.Drop, request *wire.Request,
) error {
	partitionText, numberText, _ := strings.Cut(id, "-")
	partition, partitionErr := strconv.ParseUint(partitionText, 10, 16)
	n, numberErr := strconv.ParseUint(numberText, 36, 64)
	count := len(s.routes.Load().leaders)
	if partitionErr != nil || numberErr != nil || count > 0 && int(partition) >= count {
		return fmt.Errorf("invalid ID: use one from the status, such as %q", failureID(3, 1<<60))
	}
	body.Number = n
	_, err := s.request(ctx, int(partition), request)
	return err
}
