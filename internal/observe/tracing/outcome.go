package tracing

import (
	"context"
	"errors"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"example.com/raftactor/raftpb"
)

// System is the library's name in the attributes that OpenTelemetry's semantic conventions define.
const System = "raftactor"

// The attributes for which the semantic conventions have no name.
const (
	GroupKey   = attribute.Key("raftactor.group")
	outcomeKey = attribute.Key("raftactor.outcome")
	indexKey   = attribute.Key("raftactor.index")
	termKey    = attribute.Key("raftactor.term")
	leaderKey  = attribute.Key("raftactor.leader")
	causeKey   = attribute.Key("raftactor.cause")
)

// The names of events. A client may learn of a new leader only after the result has arrived. Its
// span then shows only the retry.
const (
	retryEvent        = "raftactor.retry"
	LeaderChangeEvent = "raftactor.leader_change"
)

// An Outcome describes whether a request has taken effect.
type Outcome string

// The outcomes.
const (
	OK         Outcome = "ok"
	NotApplied Outcome = "not_applied"
	Unknown    Outcome = "unknown"
)

// End ends a span with its outcome. Any outcome other than OK marks the span as an error of the
// type errorType.
func End(span trace.Span, outcome Outcome, errorType string) {
	span.SetAttributes(outcomeKey.String(string(outcome)))
	if outcome != OK {
		span.SetAttributes(semconv.ErrorTypeKey.String(errorType))
		span.SetStatus(codes.Error, "")
	}
	span.End()
}

// RecordRetry records that a request is sent again. cause is a constant, such as a code.
func RecordRetry(span trace.Span, cause string) {
	span.AddEvent(retryEvent, trace.WithAttributes(causeKey.String(cause)))
}

// TypeOf returns the class of an error, without any of its text.
func TypeOf(err error) string {
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, actor.ErrTimeout):
		return "timeout"
	case errors.Is(err, context.Canceled):
		return "canceled"
	}
	if rejected, ok := errors.AsType[*raftpb.RejectedError](err); ok {
		return rejected.Code.String()
	}
	if errors.Is(err, raftpb.ErrOverloaded) { // the client itself has rejected the request
		return raftpb.Code_OVERLOADED.String()
	}
	return semconv.ErrorTypeOther.Value.AsString()
}
