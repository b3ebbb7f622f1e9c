package tracing

import (
	"context"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace/noop"
)

func TestWithoutAProviderARequestAllocatesNothing(t *testing.T) {
	if unsetProvider == nil {
		t.Fatal("the placeholder of package otel has another type now")
	}
	otel.SetTextMapPropagator(propagation.TraceContext{})
	otel.SetTracerProvider(noop.NewTracerProvider()) // or otel logs the next call as an error
	otel.SetTracerProvider(unsetProvider)
	message := &actor.MessageEnvelope{}
	message.SetHeader("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")
	allocations := testing.AllocsPerRun(100, func() {
		ctx := WithHeaders(WithMessage(context.Background(), nil), message.Header)
		_, span := Begin(ctx, Propose, "group", "")
		span.End(1, nil)
	})
	if allocations > 0 {
		t.Errorf("got %v allocations, want none", allocations)
	}
}
