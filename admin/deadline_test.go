package admin_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/simtest"
)

// call passes a request to a handler, as a server does that has just read it from its socket.
func call(t *testing.T, g admin.Group, method, target string) *httptest.ResponseRecorder {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	reply := httptest.NewRecorder()
	admin.Handler(admin.Options{Authorize: anyone}, g).
		ServeHTTP(reply, httptest.NewRequestWithContext(ctx, method, target, nil))
	return reply
}

func deadlineIn(d time.Duration) string {
	return fmt.Sprint("deadline_unix_ms=", time.Now().Add(d).UnixMilli())
}

// An untouchable group has only a name. Any other method panics.
type untouchable struct{ admin.Group }

func (untouchable) Name() string { return "bank" }

func TestAnActionAfterItsDeadlineDoesNotReachTheGroup(t *testing.T) {
	for _, route := range []string{
		"POST /members", "DELETE /members", "POST /transfer", "POST /snapshot", "POST /backup",
	} {
		method, path, _ := strings.Cut(route, " ")
		for parameter, want := range map[string]int{
			deadlineIn(-time.Millisecond): http.StatusServiceUnavailable,
			"deadline_unix_ms=NaN":        http.StatusBadRequest,
			"deadline_unix_ms=":           http.StatusBadRequest,
		} {
			reply := call(t, untouchable{}, method, path+"?id=3&"+parameter)
			outcome := reply.Header().Get("Raftactor-Outcome")
			if reply.Code != want || outcome != "NOT_APPLIED" {
				t.Errorf("%s with %s: got %d and %q, want %d and NOT_APPLIED", route, parameter,
					reply.Code, outcome, want)
			}
		}
	}
}

// A stuck group never finishes a removal.
type stuck struct{ untouchable }

func (stuck) Remove(ctx context.Context, _ uint64) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestAChangeEndsAtItsDeadline(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		for left, want := range map[time.Duration]time.Duration{
			3 * time.Second: 3 * time.Second, time.Minute: 20 * time.Second,
		} {
			start := time.Now()
			reply := call(t, stuck{}, "DELETE", "/members?id=3&"+deadlineIn(left))
			outcome := reply.Header().Get("Raftactor-Outcome")
			took := time.Since(start).Round(time.Second)
			if took != want || reply.Code != http.StatusGatewayTimeout || outcome != "UNKNOWN" {
				t.Errorf("got %d and %q after %v, want an unknown outcome after %v", reply.Code,
					outcome, took, want)
			}
		}
	})
}
