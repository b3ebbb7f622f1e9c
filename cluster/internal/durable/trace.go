package durable

import (
	"context"
	"errors"
	"maps"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/observe/tracing"
)

// Calls follow OpenTelemetry's conventions for RPCs: a call has a span at its caller, and each of
// its turns has a child span. Letters follow the conventions for messaging, because a letter may
// run a month after it was sent, and may cause further letters forever. A letter's turn therefore
// starts a new trace, with a link to the sender's turn. The letter stores the sender's span.

const (
	identityKey = attribute.Key("raftactor.grain.identity")
	reminderKey = attribute.Key("raftactor.grain.reminder")
	attemptKey  = attribute.Key("raftactor.grain.attempt")
	addressKey  = attribute.Key("raftactor.leader.address")
)

// These are the values of the attribute error.type that only spans of durable grains use.
const discardedType, leaderChangeType = "discarded", "leader_change"

// encodeSpan encodes a span for wire.Letter.Trace. It returns nil if span is nil or not sampled.
func encodeSpan(span trace.Span) map[string]string {
	if span == nil || !span.SpanContext().IsSampled() {
		return nil
	}
	headers := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(trace.ContextWithSpan(context.Background(), span), headers)
	return headers
}

// startCallSpan starts the span of a call, at its caller or at its grain.
func startCallSpan(parent context.Context, letter *wire.Letter, kind trace.SpanKind) trace.Span {
	method := letter.Kind + "/" + methodOf(letter)
	_, span := tracing.Tracer(parent).Start(parent, method, trace.WithSpanKind(kind),
		trace.WithAttributes(semconv.RPCSystemNameKey.String(tracing.System),
			semconv.RPCMethodKey.String(method), identityKey.String(letter.Identity)))
	return span
}

// beginSpan starts the caller's span, if the call is within a trace.
func (c *Call) beginSpan(headers actor.ReadonlyMessageHeader) {
	parent := c.parent
	if parent == nil {
		parent = tracing.WithHeaders(context.Background(), headers)
	}
	if tracing.IsTraced(parent) {
		c.exchange.span = startCallSpan(parent, c.letter, trace.SpanKindClient)
		c.letter.Trace = encodeSpan(c.exchange.span)
	}
}

func (c *Call) endSpan(response any, err error) {
	e := &c.exchange
	if e.span == nil {
		return
	}
	if count := len(e.routes.leaders); count > 0 {
		e.span.SetAttributes(tracing.GroupKey.String(e.service.GroupName(e.partition, count)))
	}
	if failure, ok := response.(*cluster.GrainErrorResponse); ok {
		recordError(e.span, failure)
	}
	switch {
	case err == nil:
		tracing.End(e.span, tracing.OK, "")
	case errors.Is(err, ErrDiscarded):
		tracing.End(e.span, tracing.NotApplied, discardedType)
	case errors.Is(err, ErrInDoubt):
		tracing.End(e.span, tracing.Unknown, tracing.TypeOf(err))
	default:
		tracing.End(e.span, tracing.NotApplied, tracing.TypeOf(err))
	}
}

// recordRoute records in the span that the partition's leader has changed, or is gone.
func (e *exchange) recordRoute() {
	e.span.AddEvent(tracing.LeaderChangeEvent,
		trace.WithAttributes(addressKey.String(e.route.Address)))
}

// recordRetry records in the span why the next attempt is needed.
func (e *exchange) recordRetry() {
	cause := e.refusal.String()
	if n := len(e.unansweredAttempts); n > 0 && e.unansweredAttempts[n-1] == e.attempt {
		cause = "NO_REPLY"
	} else if n == 0 && e.refusal == wire.Reply_EXPIRED {
		return // the attempt has only fetched the partition's time
	}
	tracing.RecordRetry(e.span, cause)
}

// beginSpan starts the span of a turn, if its call or letter is within a trace. The grain's
// goroutine calls it without the lock.
func (pl *partitionLeader) beginSpan(t *turn) {
	if len(t.letter.Trace) == 0 {
		return
	}
	sender := propagation.TraceContext{}.Extract(context.Background(),
		propagation.MapCarrier(t.letter.Trace))
	if t.call != nil {
		t.span = startCallSpan(sender, t.letter, trace.SpanKindServer)
	} else {
		t.span = startLetterSpan(sender, t.letter)
	}
	t.span.SetAttributes(
		tracing.GroupKey.String(pl.service.GroupName(pl.partition, len(pl.outboxes))))
}

func startLetterSpan(sender context.Context, letter *wire.Letter) trace.Span {
	attributes := []attribute.KeyValue{
		semconv.MessagingSystemKey.String(tracing.System), semconv.MessagingOperationTypeProcess,
		semconv.MessagingOperationName("process"), semconv.MessagingDestinationName(letter.Kind),
		identityKey.String(letter.Identity), attemptKey.Int64(int64(letter.Failure.GetCount() + 1)),
	}
	if letter.Reminder != "" {
		attributes = append(attributes, reminderKey.String(letter.Reminder))
	}
	_, span := tracing.Tracer(sender).Start(context.Background(), "process "+letter.Kind,
		trace.WithSpanKind(trace.SpanKindConsumer), trace.WithAttributes(attributes...),
		trace.WithLinks(trace.LinkFromContext(sender)))
	return span
}

// addSpanTo puts the turn's span into the headers of its message. The span thus becomes the parent
// for the grain's middleware, and for the grain's calls of Ask.
func (t *turn) addSpanTo(envelope *actor.MessageEnvelope) {
	if t.span == nil {
		return
	}
	headers := propagation.MapCarrier{}
	maps.Copy(headers, envelope.Header)
	otel.GetTextMapPropagator().Inject(t.trace(), headers)
	envelope.Header = map[string]string(headers)
}

func (t *turn) trace() context.Context {
	if t.span == nil {
		return context.Background()
	}
	return trace.ContextWithSpan(context.Background(), t.span)
}

// TraceOf returns a context with the span of the turn, if it has one.
func TraceOf(ctx actor.Context) context.Context { return activationOf("TraceOf", ctx).turn.trace() }

// endSpanAtCommit ends a turn's span when the turn is committed, or when the leader stops. Call it
// after the turn's writes, with mu held.
func (pl *partitionLeader) endSpanAtCommit(t *turn) {
	span := t.span
	if span == nil {
		return
	}
	failure := &cluster.GrainErrorResponse{}
	if t.response.MessageIs(failure) && t.response.UnmarshalTo(failure) == nil {
		recordError(span, failure)
	}
	stop := context.AfterFunc(pl.running, func() {
		tracing.End(span, tracing.Unknown, leaderChangeType)
	})
	pl.pending.AfterCommit(func() {
		if stop() {
			tracing.End(span, tracing.OK, "")
		}
	})
}

// endDiscardedSpan ends the span of a turn that has failed, or whose leader has stopped.
func (t *turn) endDiscardedSpan(isRunning bool) {
	switch {
	case t.span == nil:
	case isRunning:
		tracing.End(t.span, tracing.NotApplied, discardedType)
	default:
		tracing.End(t.span, tracing.NotApplied, leaderChangeType)
	}
}
