package hooks

import (
	"context"
	"sync/atomic"
)

// A SharedRequest is a query for several callers, each of which may give up on its own.
type SharedRequest struct {
	// Explain returns the error for such a caller, with the last rejection. The client sets it.
	Explain atomic.Pointer[func(cause error) error]
}

type sharedKey struct{}

// WithSharedRequest returns the context for the query of r.
func WithSharedRequest(ctx context.Context, r *SharedRequest) context.Context {
	return context.WithValue(ctx, sharedKey{}, r)
}

// SharedRequestOf returns the request of a context of [WithSharedRequest], or nil.
func SharedRequestOf(ctx context.Context) *SharedRequest {
	r, _ := ctx.Value(sharedKey{}).(*SharedRequest)
	return r
}
