package tcpdial

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestAnyAddressOfAHostIsEnough(t *testing.T) {
	dial := func(ctx context.Context, ip string) (net.Conn, error) {
		switch ip {
		case "refusing":
			return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		case "unrouted":
			return nil, &net.OpError{Op: "dial", Err: syscall.ENETUNREACH}
		case "silent":
			select {
			case <-ctx.Done():
			case <-time.After(time.Second):
			}
			return nil, os.ErrDeadlineExceeded
		}
		c, _ := net.Pipe()
		return c, nil
	}
	for ips, want := range map[string]error{
		"silent silent silent silent silent good": nil,
		"refusing good good":                      nil,
		"refusing silent":                         os.ErrDeadlineExceeded,
		"unrouted refusing":                       syscall.ECONNREFUSED,
	} {
		synctest.Test(t, func(t *testing.T) {
			if _, err := dialFirst(t.Context(), strings.Fields(ips), dial); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", ips, err, want)
			}
		})
	}
}

func TestTheTimeoutDoesNotLimitTheResolver(t *testing.T) {
	const reason = "the slow resolver's own answer"
	slow := func(context.Context, string, string) (net.Conn, error) {
		time.Sleep(20 * time.Millisecond)
		return nil, errors.New(reason)
	}
	resolver := &net.Resolver{PreferGo: true, Dial: slow}
	_, err := Dial(t.Context(), &net.Dialer{Timeout: time.Millisecond}, resolver, "db.test.:1")
	if err == nil || !strings.Contains(err.Error(), reason) {
		t.Errorf("got %v, want %q", err, reason)
	}
}
