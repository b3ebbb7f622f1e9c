package raftcluster

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/durable"
)

// WithTrace makes the call of a durable grain a child of the OpenTelemetry span in ctx. The
// deadline of ctx does not apply. Without this option, the parent is the span that the caller's
// middleware writes into the headers of the message, if there is one.
func WithTrace(ctx context.Context) cluster.GrainCallOption {
	return func(config *cluster.GrainCallConfig) {
		from, _ := splitSender(config.Context)
		config.Context = tracedSender{from, ctx}
	}
}

// TraceOf returns a context with the span of this durable grain's current turn, for the calls that
// the turn makes. Outside of a trace, the context has no span. It is never done.
func TraceOf(ctx actor.Context) context.Context { return durable.TraceOf(ctx) }

// A tracedSender carries the context of WithTrace, for which Proto.Actor's options have no field.
type tracedSender struct {
	actor.SenderContext
	parent context.Context
}

// splitSender returns the application's sender context, and the context that WithTrace has attached
// to it, or nil.
func splitSender(from actor.SenderContext) (actor.SenderContext, context.Context) {
	if traced, ok := from.(tracedSender); ok {
		return traced.SenderContext, traced.parent
	}
	return from, nil
}
