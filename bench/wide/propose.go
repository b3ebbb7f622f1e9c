package main

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/sdk/metric"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"
)

type (
	stepGroup = group[int, step, int]
	stepHost  = host[int, step, int]
)

// proposals has small commands, through each interface of a value.
func proposals(t *table) {
	const many, single = "propose/leader/Propose", "propose/leader/1-in-flight"
	plain := newGroup(t, setup{}, addStep)
	for _, p := range places {
		name := "propose/" + string(p) + "/"
		t.add(name+"Propose", many, manyCalls, plain.propose(p, inFlight, smallStep))
		t.add(name+"Ask", many, manyCalls, plain.asks(p, inFlight, askStep))
		t.add(name+"1-in-flight", single, singleCalls, plain.propose(p, 1, smallStep))
	}
	addTraced(t, plain)

	meters := metric.NewMeterProvider(metric.WithReader(metric.NewManualReader()))
	otel.SetMeterProvider(meters) // as docs/reference/metrics.md asks
	withMeters := []actor.ConfigOption{actor.WithMetricProviders(meters)}
	metered := newGroup(t, setup{system: withMeters}, addStep)
	secure := newGroup(t, setup{hasTLS: true}, addStep)
	for _, p := range []place{leader, client} {
		name := "propose/" + string(p) + "/"
		t.add(name+"metrics", name+"Propose", manyCalls, metered.propose(p, inFlight, smallStep))
		t.add(name+"TLS", name+"Propose", manyCalls, secure.propose(p, inFlight, smallStep))
	}
	t.add("propose/leader/metrics-Ask", "propose/leader/Ask", manyCalls,
		metered.asks(leader, inFlight, askStep))
	t.add("propose/leader/metrics-1-in-flight", single, singleCalls,
		metered.propose(leader, 1, smallStep))
}

func askStep(h stepHost, ctx actor.Context, done func(error)) {
	h.Ask(ctx, smallStep, func(_ int, err error) { done(err) })
}

// addTraced adds a traced call. Its baseline makes a span of its own around an untraced call.
func addTraced(t *table, g stepGroup) {
	type tracedHost struct {
		stepHost
		tracer trace.Tracer
		parent context.Context
	}
	traced := fixture(t, func() tracedHost {
		provider := sdk.NewTracerProvider(sdk.WithBatcher(tracetest.NewNoopExporter()))
		otel.SetTracerProvider(provider)
		t.cleanup(func() { check(provider.Shutdown(background)) })
		tracer := provider.Tracer("wide")
		parent, _ := tracer.Start(background, "request")
		return tracedHost{g()[leader], tracer, parent}
	})
	t.add("propose/leader/own-span", "propose/leader/Propose", manyCalls,
		callers(traced, inFlight, func(h tracedHost) {
			_, span := h.tracer.Start(h.parent, "propose")
			must(h.Propose(background, smallStep))
			span.End()
		}))
	t.add("propose/leader/traced", "propose/leader/own-span", manyCalls,
		callers(traced, inFlight, func(h tracedHost) { must(h.Propose(h.parent, smallStep)) }))
}
