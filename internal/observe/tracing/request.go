package tracing

import (
	"cmp"
	"context"
	"errors"
	"time"

	"go.opentelemetry.io/otel/attribute"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// An Operation is the kind of a request to a group.
type Operation string

// The operations.
const (
	Propose    Operation = "propose"
	Read       Operation = "read"
	ReadLocal  Operation = "read_local"
	Query      Operation = "query"
	QueryLocal Operation = "query_local"
)

// A Request is the span of a request to a group, by the conventions for database clients. It is
// safe for concurrent use. The methods of nil do nothing.
type Request struct{ span trace.Span }

// requestKey is the context key of the current Request. One call of a program, such as the read of
// a large state, may take many requests. They add their events to that call's span, instead of
// starting spans of their own.
type requestKey struct{}

// Begin starts the span of a request, and returns the context for its work. query is the name of a
// query, or empty. It returns nil if ctx is outside of a trace, or already contains a Request.
func Begin(
	ctx context.Context, operation Operation, group, query string,
) (context.Context, *Request) {
	if !IsTraced(ctx) || ctx.Value(requestKey{}) != nil {
		return ctx, nil
	}
	attributes := []attribute.KeyValue{
		semconv.DBSystemNameKey.String(System), semconv.DBNamespace(group), GroupKey.String(group),
		semconv.DBOperationName(string(operation)),
	}
	if query != "" {
		attributes = append(attributes, semconv.DBStoredProcedureName(query))
	}
	_, span := Tracer(ctx).Start(ctx, string(operation)+" "+cmp.Or(query, group),
		trace.WithSpanKind(trace.SpanKindClient), trace.WithAttributes(attributes...))
	r := &Request{span}
	return context.WithValue(ctx, requestKey{}, r), r
}

// Of returns the Request that Begin has stored in ctx, or nil.
func Of(ctx context.Context) *Request {
	r, _ := ctx.Value(requestKey{}).(*Request)
	return r
}

// Without returns a context whose requests get no spans. It is for a loop that may run for days.
func Without(ctx context.Context) context.Context {
	if !IsTraced(ctx) {
		return ctx
	}
	return context.WithValue(ctx, requestKey{}, (*Request)(nil))
}

// RecordRetry records that the request is sent again after a rejection.
func (r *Request) RecordRetry(cause raftpb.Code) {
	if r != nil {
		RecordRetry(r.span, cause.String())
	}
}

// RecordLeader records the time at which the client has learned of a new leader. leader is zero if
// only the term is known.
func (r *Request) RecordLeader(at time.Time, term node.Term, leader node.ID) {
	if r == nil {
		return
	}
	attributes := []attribute.KeyValue{termKey.Int64(int64(term))}
	if leader != 0 {
		attributes = append(attributes, leaderKey.Int64(int64(leader)))
	}
	r.span.AddEvent(LeaderChangeEvent, trace.WithTimestamp(at), trace.WithAttributes(attributes...))
}

// End ends the span. index is the index of the command or of the state that was read, or zero.
func (r *Request) End(index node.Index, err error) {
	if r != nil {
		r.end(index, err)
	}
}

func (r *Request) end(index node.Index, err error) {
	if index != 0 {
		r.span.SetAttributes(indexKey.Int64(int64(index)))
	}
	if rejected, ok := errors.AsType[*raftpb.RejectedError](err); ok {
		r.span.SetAttributes(semconv.DBResponseStatusCode(rejected.Code.String()))
	}
	switch {
	case err == nil:
		End(r.span, OK, "")
	case errors.Is(err, raftpb.ErrUnknown):
		End(r.span, Unknown, TypeOf(err))
	default:
		End(r.span, NotApplied, TypeOf(err))
	}
}
