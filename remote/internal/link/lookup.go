package link

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/platform/tcpdial"
)

// A new leader dials additional connections to its followers, and the name server may have failed
// together with the old leader. While one connection to a peer is open, an additional connection
// therefore goes to the same IP address without a lookup, and must reach the same process. No IP
// address is cached beyond that, because the address of a pod may be reassigned to a different
// cluster.

var errOtherProcess = errors.New("another process has the IP address of the open connection")

// dialPeer connects to the peer, without the name server if it can.
func (o *outbound) dialPeer() (*conn, error) {
	p := o.peer
	var first error
	if open := p.connectionByName(); open != nil {
		c, err := o.dialBeside(open)
		if err == nil || errors.Is(err, errHandshakeTimeout) {
			return c, err
		}
		first = err
	}
	c, err := o.dial(p.t.ctx, p.address, &p.lookups)
	if first != nil && isFailedLookup(err) && !errors.Is(first, context.Canceled) {
		return nil, first
	}
	return c, err
}

// connectionByName returns an open connection that this system has dialed by the peer's host name,
// or nil. An accepted connection does not reveal the peer's IP address, because its source may be a
// gateway.
func (p *peer) connectionByName() *conn {
	if persystem.EdgesOf(p.t.cfg.Actors).Dial != nil { // a simulation has no name server
		return nil
	}
	for kind := range p.outbound {
		o := &p.outbound[kind]
		o.mu.Lock()
		c := o.conn
		o.mu.Unlock()
		if c != nil && c.ip != "" && c.dialed == p.address {
			return c
		}
	}
	return nil
}

// dialBeside connects to the process at the other end of an open connection. It gives up when that
// connection ends, because the peer may have a different IP address by then.
func (o *outbound) dialBeside(open *conn) (*conn, error) {
	ctx, cancel := context.WithCancel(o.peer.t.ctx)
	defer cancel()
	go func() {
		select {
		case <-open.done:
			cancel()
		case <-ctx.Done():
		}
	}()
	c, err := o.dial(ctx, open.dialed, knownIP(open.ip))
	if err == nil && c.remote.process != open.remote.process {
		c.close(errOtherProcess)
		return nil, errOtherProcess
	}
	return c, err
}

type resolver = tcpdial.Resolver

// A systemResolver uses [net.DefaultResolver], which a program may replace at any time.
type systemResolver struct{}

// LookupHost implements [resolver].
func (systemResolver) LookupHost(ctx context.Context, host string) ([]string, error) {
	return net.DefaultResolver.LookupHost(ctx, host)
}

// A knownIP is a resolver with one answer.
type knownIP string

// LookupHost implements [resolver].
func (ip knownIP) LookupHost(context.Context, string) ([]string, error) {
	return []string{string(ip)}, nil
}

// resolvedIP returns the IP address that a connection has reached, or "" if the dialed address has
// needed no lookup.
func resolvedIP(raw net.Conn, dialed string) string {
	tcp, ok := raw.RemoteAddr().(*net.TCPAddr)
	if !ok || tcp.String() == dialed {
		return ""
	}
	return tcp.AddrPort().Addr().Unmap().String()
}

// The pause after a failed lookup doubles between these limits. In Kubernetes, each lookup of a
// missing pod is about ten queries: two for each search domain.
const (
	lookupPauseMin = 50 * time.Millisecond
	lookupPauseMax = 2 * time.Second
)

// lookups is the resolver that all connections to one peer share. After a failure, it returns the
// cached error until a backoff has passed.
type lookups struct {
	resolver resolver

	mu sync.Mutex
	// Guarded by mu.

	failure  error // the error of the latest lookup
	failedAt time.Time
	// failures counts the consecutive failures.
	failures int
}

// LookupHost implements [resolver].
func (l *lookups) LookupHost(ctx context.Context, host string) ([]string, error) {
	l.mu.Lock()
	pause := retry.Backoff(lookupPauseMin, lookupPauseMax, l.failures-1)
	failure, isPausing := l.failure, l.failures > 0 && time.Since(l.failedAt) < pause
	l.mu.Unlock()
	if isPausing {
		return nil, failure
	}
	ips, err := l.resolver.LookupHost(ctx, host)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failure = err; err == nil {
		l.failures = 0
	} else {
		l.failedAt, l.failures = time.Now(), l.failures+1
	}
	return ips, err
}

// endPause resets the backoff.
func (l *lookups) endPause() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failures = 0
}

// lastFailure returns the error of the latest lookup, or nil.
func (l *lookups) lastFailure() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failure
}

func isFailedLookup(err error) bool { return errors.As(err, new(*net.DNSError)) }

// Notes names the peers in the members' configurations that this system cannot look up. This is a
// note and not a problem, because a pod's name is missing during each of its restarts.
func (t *Transport) Notes() (notes []string) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for address, p := range t.peers {
		err := p.lookups.lastFailure()
		if err != nil && p.uses > 0 && !p.outbound[controlConn].isConnected() {
			notes = append(notes, fmt.Sprintf("this process cannot connect to %s: %s", address,
				shorten(err.Error())))
		}
	}
	slices.Sort(notes)
	return notes
}
