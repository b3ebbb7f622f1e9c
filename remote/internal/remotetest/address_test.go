package remotetest

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/platform/persystem"
	raftremote "example.com/raftactor/remote"
)

// StoredGroups and GroupsAt close clients just before a program calls Open. With metrics, their
// actors read the address for each message, without a lock.
func TestTheSystemGetsItsAddressAfterClosedClientsHaveStopped(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, seen := w.Processes(1)[0], make(chan string, 1)
		before := p.System.Address()
		client := raft.NewClient(p.System, p.System.NewLocalPID("absent"))
		check(t, client.ProposeAsync(t.Context(), nil, func(raft.Result, error) {
			time.Sleep(10 * time.Millisecond)
			seen <- p.System.Address()
		}))
		client.Close()
		expectAddressAfter(t, p, before, seen)
	})
}

// After a timeout, GroupsAt does not wait for its connections, which also read the address.
func TestTheSystemGetsItsAddressAfterAbandonedConnectionsHaveEnded(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, seen := w.Processes(1)[0], make(chan string, 1)
		before := p.System.Address()
		persystem.EdgesOf(p.System).Dial = func(ctx context.Context, _ string) (net.Conn, error) {
			<-ctx.Done()
			time.Sleep(10 * time.Millisecond)
			seen <- p.System.Address()
			return nil, ctx.Err()
		}
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		_, err := raftactor.GroupsAt(ctx, p.System, w.Process().Address, p.Options)
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("got %v, want a timeout", err)
		}
		expectAddressAfter(t, p, before, seen)
	})
}

// expectAddressAfter opens the port of a process, in which a client is about to read the address.
func expectAddressAfter(t *testing.T, p *simtest.Process, before string, seen <-chan string) {
	t.Helper()
	start := time.Now()
	r, err := raftremote.Start(p.System, raftremote.Config{Listen: p.Address, Insecure: true})
	check(t, err)
	defer r.Stop(t.Context())
	if got := <-seen; got != before {
		t.Errorf("the address became %s while the client still ran", got)
	}
	got, took := p.System.Address(), time.Since(start)
	if got != p.Address || took > 20*time.Millisecond {
		t.Errorf("got the address %s after %v, want %s at once", got, took, p.Address)
	}
}
