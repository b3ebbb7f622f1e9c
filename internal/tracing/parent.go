package tracing

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"
)

// IsTraced reports whether a context is within a trace that is recorded.
func IsTraced(ctx context.Context) bool {
	parent := trace.SpanFromContext(ctx)
	return parent.SpanContext().IsSampled() || parent.IsRecording()
}

// WithHeaders returns ctx with the span in the headers of a message, or ctx itself if they have
// none. It uses the global propagator, as Proto.Actor's middleware does. headers may be nil.
func WithHeaders(ctx context.Context, headers actor.ReadonlyMessageHeader) context.Context {
	if headers == nil || headers.Length() == 0 {
		return ctx
	}
	return otel.GetTextMapPropagator().Extract(ctx, headerCarrier{headers})
}

// A headerCarrier is a carrier that is only read.
type headerCarrier struct{ actor.ReadonlyMessageHeader }

var _ propagation.TextMapCarrier = headerCarrier{}

func (headerCarrier) Set(_, _ string) {}

// Tracer returns the tracer for the spans below that of ctx. It comes from the same provider, or
// from the global one if that span is in another process, or missing.
func Tracer(ctx context.Context) trace.Tracer {
	parent := trace.SpanFromContext(ctx)
	provider := parent.TracerProvider()
	if id := parent.SpanContext(); id.IsRemote() || !id.IsValid() {
		provider = otel.GetTracerProvider()
	}
	return provider.Tracer("example.com/raftactor", trace.WithSchemaURL(semconv.SchemaURL))
}
