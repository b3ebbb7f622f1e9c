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
	// deadlineMargin covers the age of a caller's knowledge of a partition's time.
	deadlineMargin = time.Second
	// retentionMax limits the time for which an outcome is stored, whatever the timeout is.
	retentionMax = 10 * time.Minute
)

// A Call is a request to a durable grain that has begun. Its owner calls Await exactly once.
type Call struct {
	exchange exchange
	// pid is the call's own. Its ID identifies the call at the leader.
	pid *actor.PID
	to  store.Name
	// One of letter and answer is set when the message has passed the caller's middleware.
	letter *wire.Letter
	answer *middlewareReply
	// deadline is that of the attempts, in the partition's time.
	deadline uint64
	origin   wire.Call_Origin
	// parent has the caller's span, or is nil if the headers of the message decide.
	parent context.Context
}

// All attempts need the headers that the caller's middleware adds. So the message first passes the
// middleware to the call itself. Its sender there is the call, too, with
// middlewareRequestID, because the middleware may answer in place of the grain.
const middlewareRequestID = 1

type middlewareReply struct{ message any }

// Begin sends a message to a grain. from is not used after its return. parent has the caller's
// span, or is nil.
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
}

// receive takes the output of the middleware.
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

// fill gives the call a new deadline while no attempt can run. Before the first reply of a
// partition, its time is unknown. The leader then refuses the attempt, with the time.
func (c *Call) fill(request *wire.Request, partition *clock) (mayRun bool) {
	isRepeated := len(c.exchange.unansweredAttempts) > 0
	if !isRepeated {
		c.deadline = 0
		if now := partition.now(); now != 0 {
			left := min(max(time.Until(c.exchange.end), 0), retentionMax)
			c.deadline = now + uint64(left+deadlineMargin)
		}
	}
	if isRepeated && c.origin == wire.Call_ORIGIN_UNSPECIFIED { // a handover may be holding it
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

// Header returns the headers that the caller's middleware has given the message. It follows Await.
func (c *Call) Header() map[string]string { return c.exchange.header }

// awaitMiddleware is for a middleware that passes the message on later, or answers later.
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

// request has a partition answer a request that can be repeated.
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

// sendMail reports whether a partition has committed a Mail before the end of ctx.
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

// Skip is Drop, but a reminder with a period goes on with its next tick.
func (s *Service) Skip(ctx context.Context, id string) error {
	skip := &wire.Drop{}
	return s.requestDrop(ctx, id, skip, &wire.Request{Body: &wire.Request_Skip{Skip: skip}})
}

// requestDrop sets the number in the body of a request, and sends it to the partition of the ID.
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
