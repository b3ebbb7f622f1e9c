package raftactor_test

import (
	"context"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"example.com/raftactor"
)

// A proposal becomes a child of the span in its context.
func Example_tracing() {
	exporter := tracetest.NewInMemoryExporter() // a service has an exporter for its collector
	provider := trace.NewTracerProvider(trace.WithBatcher(exporter))
	otel.SetTracerProvider(provider)
	otel.SetTextMapPropagator(propagation.TraceContext{})

	counter, err := raftactor.Open(newSystem(), "counter", raftactor.Options{}, add)
	check(err)
	ctx, span := otel.Tracer("shop").Start(context.Background(), "checkout")
	total, err := counter.Propose(ctx, 5)
	span.End()

	fmt.Println(total, err, counter.Close(ctx), provider.ForceFlush(ctx))
	for _, s := range exporter.GetSpans() {
		fmt.Println(s.Name)
	}
	// Output:
	// 5 <nil> <nil> <nil>
	// propose counter
	// checkout
}

// continueTrace gives a message without a trace the trace of the actor's present message.
func continueTrace(next actor.SenderFunc) actor.SenderFunc {
	return func(ctx actor.SenderContext, to *actor.PID, e *actor.MessageEnvelope) {
		if from := ctx.MessageHeader(); from != nil && e.GetHeader("traceparent") == "" {
			for _, key := range []string{"traceparent", "tracestate", "baggage"} {
				if value := from.Get(key); value != "" {
					e.SetHeader(key, value)
				}
			}
		}
		next(ctx, to, e)
	}
}

// The middleware continueTrace carries a trace through the callback of Ask.
func Example_traceInACallback() {
	system, parents := newSystem(), make(chan string)
	orders, err := raftactor.Open(system, "orders", raftactor.Options{}, add)
	check(err)
	defer orders.Close(context.Background())
	mailer := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "mail" {
			parents <- ctx.MessageHeader().Get("traceparent")
		}
	}))
	shop := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "order" {
			orders.Ask(ctx, 1, func(_ int, err error) {
				check(err)
				ctx.Send(mailer, "mail")
			})
		}
	}, actor.WithSenderMiddleware(continueTrace)))

	order := &actor.MessageEnvelope{Message: "order"}
	order.SetHeader("traceparent", "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01")
	system.Root.Send(shop, order)
	fmt.Println(<-parents)
	// Output:
	// 00-0123456789abcdef0123456789abcdef-0123456789abcdef-01
}
