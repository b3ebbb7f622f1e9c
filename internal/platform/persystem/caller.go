package persystem

import "context"

// A Caller identifies what has made a request. The request's context carries it, so that the test
// kit can tell the sources apart.
type Caller int

// These are the callers. OtherCaller is the default, and may be the program or the library.
const (
	OtherCaller Caller = iota
	AlarmLoop
	ReadingActor
	Workload
)

type callerKey struct{}

// WithCaller returns a context that marks its requests as coming from the caller c.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns the caller of [WithCaller], or OtherCaller.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}
