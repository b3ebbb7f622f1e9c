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
//
// # Spans
//
// A call has one span at its caller, and a child span for the grain's turn. Both follow the
// semantic conventions for RPC. Their name, which is also in rpc.method, is the kind followed by
// the method. For a plain actor, the message's type takes the place of the method. If the kind's
// name matches no protobuf service, or several, the name contains the method's index, as in
// "Account/method0".
//
// If a generated method returns an error, both spans have the status Error, and the reason of the
// GrainErrorResponse in error.type and rpc.response.status_code. The turn still commits, so its
// outcome is "ok".
//
// The spans of [Tell] and of reminders follow the conventions for messaging, and have names such as
// "process account". Their link to the sending turn outlasts restarts.
//
// The spans have these attributes:
//
//   - raftactor.group: the group of the grain's partition.
//   - raftactor.grain.identity: the identity of the grain.
//   - raftactor.grain.reminder and raftactor.grain.attempt: the fields of the turn's [Delivery].
//   - raftactor.outcome: as for a proposal. A turn that is discarded, as after a panic, is
//     "not_applied".
//   - error.type: as for a proposal, or "discarded", or "leader_change" for a turn whose process
//     has stopped leading.
//
// The event raftactor.leader_change has the new leader's address in raftactor.leader.address, which
// is empty during an election.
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
