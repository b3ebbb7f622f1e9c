package tracing

import (
	"context"
	"fmt"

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

// unsetProvider is the placeholder that package otel returns until the program sets a global
// provider. It is nil if a provider was already set when this package was initialized.
var unsetProvider = func() trace.TracerProvider {
	if p := otel.GetTracerProvider(); fmt.Sprintf("%T", p) == "*global.tracerProvider" {
		return p
	}
	return nil
}()

// WithMessage is [WithHeaders] for the message that an actor is handling. Without a global
// provider, it calls no method of turn, because callers that want no result may pass an
// actor.Context that does not work.
func WithMessage(ctx context.Context, turn actor.Context) context.Context {
	if turn == nil || otel.GetTracerProvider() == unsetProvider {
		return ctx
	}
	return WithHeaders(ctx, turn.MessageHeader())
}

// WithHeaders returns ctx with the span in the headers of a message, or ctx itself if they have
// none. It uses the global propagator, as Proto.Actor's middleware does. Only the global provider
// can continue that span. headers may be nil.
func WithHeaders(ctx context.Context, headers actor.ReadonlyMessageHeader) context.Context {
	if headers == nil || headers.Length() == 0 || otel.GetTracerProvider() == unsetProvider {
		return ctx
	}
	return otel.GetTextMapPropagator().Extract(ctx, headerCarrier{headers})
}

// A headerCarrier adapts the headers of a message for a propagator. It is read-only.
type headerCarrier struct{ actor.ReadonlyMessageHeader }

var _ propagation.TextMapCarrier = headerCarrier{}

func (headerCarrier) Set(_, _ string) {}

// Tracer returns the tracer for the children of the span in ctx. It comes from that span's
// provider, or from the global provider if the span is remote or missing.
func Tracer(ctx context.Context) trace.Tracer {
	parent := trace.SpanFromContext(ctx)
	provider := parent.TracerProvider()
	if id := parent.SpanContext(); id.IsRemote() || !id.IsValid() {
		provider = otel.GetTracerProvider()
	}
	return provider.Tracer("example.com/raftactor", trace.WithSchemaURL(semconv.SchemaURL))
}
