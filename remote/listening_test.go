package raftremote

import (
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/remote/internal/link"
)

func TestOnlyAHostNameThatMeansLoopbackGetsAWarning(t *testing.T) {
	for _, c := range []struct {
		listen, bound string
		want          bool
	}{
		{"db1:7001", "127.0.1.1:7001", true},
		{"db1.example.com:7001", "[::1]:7001", true},
		{"db1:7001", "10.0.0.1:7001", false},
		{":7001", "[::]:7001", false},
		{"127.0.0.1:7001", "127.0.0.1:7001", false},
		{"localhost:7001", "127.0.0.1:7001", false},
		{"db1.localhost.:7001", "127.0.0.1:7001", false},
		{"", "", false},
	} {
		got := describeLoopback(c.listen, c.bound)
		if (got != "") != c.want || c.want && !strings.Contains(got, c.bound) {
			t.Errorf("%s at %s: got %q, want a warning: %v", c.listen, c.bound, got, c.want)
		}
	}
}

// An exhaustedListener has no file descriptors until it closes.
type exhaustedListener struct {
	net.Listener
	closesAt time.Time
}

func (exhaustedListener) Addr() net.Addr { return &net.TCPAddr{Port: 7001} }

func (l exhaustedListener) Accept() (net.Conn, error) {
	if time.Now().After(l.closesAt) {
		return nil, net.ErrClosed
	}
	return nil, syscall.EMFILE
}

func TestALackOfDescriptorsIsLoggedRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		logger := slog.New(slog.NewTextHandler(&log, nil))
		s := &running{
			listener: exhaustedListener{closesAt: time.Now().Add(55 * time.Second)},
			transport: link.New(link.Config{
				Actors: actor.NewActorSystem(), Logger: logger, Metrics: &link.Metrics{},
				PeerTimeout: time.Second,
			}),
		}
		s.accept()
		s.transport.Close(t.Context())
		if got := strings.Count(log.String(), syscall.EMFILE.Error()); got != 6 {
			t.Errorf("got %d records in 55 s, want 6", got)
		}
	})
}
