package actortest

import (
	"context"
	"runtime"
	"testing"
	"time"
)

// HangTimeout ends a test that hangs. It is long, since the machine may be busy.
const HangTimeout = 2 * time.Minute

// Within returns a context that ends after d, or with the test.
func Within(t *testing.T, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	t.Cleanup(cancel)
	return ctx
}

// Await waits for what another goroutine brings about.
func Await(tb testing.TB, what string, holds func() bool) {
	tb.Helper()
	for deadline := time.Now().Add(HangTimeout); !holds(); runtime.Gosched() {
		if time.Now().After(deadline) {
			tb.Fatalf("after %v still not: %s", HangTimeout, what)
		}
	}
}
