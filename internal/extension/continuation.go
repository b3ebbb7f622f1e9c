package extension

import "context"

type continuationKey struct{}

// Continuation returns a context whose local queries go where the client sends its linearizable
// ones, even if it has a member in its own process. They fetch the further pages of an answer.
func Continuation(ctx context.Context) context.Context {
	return context.WithValue(ctx, continuationKey{}, true)
}

// IsContinuation reports whether a context is one of [Continuation].
func IsContinuation(ctx context.Context) bool { return ctx.Value(continuationKey{}) != nil }
