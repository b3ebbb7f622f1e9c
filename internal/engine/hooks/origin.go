package hooks

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
)

// An Origin is the member that has answered a query. Only that one has the further pages of a large
// answer.
type Origin struct {
	// System is that of the client, which closes Closed at its end.
	System *actor.ActorSystem
	Closed <-chan struct{}
	Member *actor.PID
	// Group is the id of the member's group, if the query has named it. Otherwise it is zero.
	Group uint64
}

type originKey struct{}

// WithOrigin returns a context for one query at a time. Its client sets origin before it returns a
// result.
func WithOrigin(ctx context.Context, origin *Origin) context.Context {
	return context.WithValue(ctx, originKey{}, origin)
}

// OriginOf returns the origin of a context of [WithOrigin], or nil.
func OriginOf(ctx context.Context) *Origin {
	origin, _ := ctx.Value(originKey{}).(*Origin)
	return origin
}
