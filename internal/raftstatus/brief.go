package raftstatus

import "context"

type briefKey struct{}

// Brief returns a context whose requests for a status leave the details out: the latencies, the
// events and the last snapshot. They are most of its cost.
func Brief(ctx context.Context) context.Context { return context.WithValue(ctx, briefKey{}, true) }

// IsBrief reports whether a context is one of [Brief].
func IsBrief(ctx context.Context) bool { return ctx.Value(briefKey{}) != nil }
