package link

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/node"
)

// A nameServer answers each query with the loopback address, unless it is down.
type nameServer struct {
	isDown  atomic.Bool
	queries atomic.Int64
}

func (n *nameServer) LookupHost(_ context.Context, host string) ([]string, error) {
	if n.queries.Add(1); n.isDown.Load() {
		return nil, &net.DNSError{Name: host, Err: "server misbehaving"}
	}
	return []string{"127.0.0.1"}, nil
}

// connectByName returns a system's peer with a host name, whose control connection is open.
func connectByName(t *testing.T) (*peer, *testSystem, *nameServer) {
	t.Helper()
	names, a := &nameServer{}, startSystem(t, nil)
	a.resolver = names
	b := startSystem(t, func(c *Config) {
		c.Address = strings.Replace(c.Address, "127.0.0.1", "db2.test", 1)
	})
	register(t, a, 1, node.Member{ID: 2, Suffrage: node.Voter, Address: b.cfg.Address})
	p := a.peer(b.cfg.Address)
	waittest.Until(t, "the control connection", p.outbound[controlConn].isConnected)
	return p, b, names
}

func TestAConnectedPeerNeedsNoNameServer(t *testing.T) {
	p, _, names := connectByName(t)
	names.isDown.Store(true)
	for _, kind := range []connKind{entriesConn, snapshotConn, clientConn} {
		c, err := p.outbound[kind].connect()
		if err != nil {
			t.Fatalf("%v: %v", kind, err)
		}
		c.close(errUnused)
	}
	if got := names.queries.Load(); got != 1 {
		t.Errorf("got %d lookups, want only the first one", got)
	}
}

func TestAFurtherConnectionMustReachTheSameProcess(t *testing.T) {
	p, _, _ := connectByName(t)
	open := p.connectionByName()
	former := &conn{ip: open.ip, dialed: open.dialed, remote: hello{process: 2}} // real ones are odd
	if _, err := p.outbound[entriesConn].dialBeside(former); !errors.Is(err, errOtherProcess) {
		t.Errorf("got %v, want %v", err, errOtherProcess)
	}
}

func TestNoAddressOutlastsItsConnections(t *testing.T) {
	p, _, names := connectByName(t)
	names.isDown.Store(true)
	p.outbound[controlConn].close()
	waittest.Until(t, "a note", func() bool { return len(p.t.Notes()) > 0 })
	if got := p.t.Notes()[0]; !strings.Contains(got, "lookup db2.test: server misbehaving") {
		t.Errorf("got the note %q, want the failed lookup", got)
	}
	names.isDown.Store(false)
	waittest.Until(t, "a new connection", p.outbound[controlConn].isConnected)
	if got := p.t.Notes(); len(got) > 0 {
		t.Errorf("got the notes %q, want none", got)
	}
}

func TestAMissingNameIsLookedUpRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		names := &nameServer{}
		names.isDown.Store(true)
		l := &lookups{resolver: names}
		for range 6000 {
			if _, err := l.LookupHost(t.Context(), "db2.test"); !isFailedLookup(err) {
				t.Fatalf("got %v, want the failure of the name server", err)
			}
			time.Sleep(10 * time.Millisecond)
		}
		if got := names.queries.Load(); got > 40 {
			t.Errorf("got %d lookups in a minute, want at most 40", got)
		}
		names.isDown.Store(false)
		l.endPause()
		if _, err := l.LookupHost(t.Context(), "db2.test"); err != nil {
			t.Errorf("after the peer's return: %v", err)
		}
	})
}
