package tracing_test

import (
	"context"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace/noop"

	"example.com/raftactor/internal/observe/tracing"
)

// unsetProvider is the global provider of a program that has set none. If package tracing no longer
// recognizes it, a request allocates.
var unsetProvider = otel.GetTracerProvider()

func TestWithoutAProviderARequestAllocatesNothing(t *testing.T) {
	otel.SetTextMapPropagator(propagation.TraceContext{})
	otel.SetTracerProvider(noop.NewTracerProvider()) // or otel logs the next call as an error
	otel.SetTracerProvider(unsetProvider)
	message := &actor.MessageEnvelope{}
	message.SetHeader("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")
	allocations := testing.AllocsPerRun(100, func() {
		ctx := tracing.WithHeaders(tracing.WithMessage(context.Background(), nil), message.Header)
		_, span := tracing.Begin(ctx, tracing.Propose, "group", "")
		span.End(1, nil)
	})
	if allocations > 0 {
		t.Errorf("got %v allocations, want none", allocations)
	}
}
