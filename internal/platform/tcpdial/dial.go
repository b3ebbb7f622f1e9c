// Package tcpdial connects to a host by its name, with a time limit that counts only the wait for
// that host. The limit of a [net.Dialer] also counts the lookup, which takes five seconds for each
// name server that is down.
package tcpdial

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"example.com/raftactor/internal/platform/oserror"
)

// nextAddressDelay is how long a dial waits for one IP address of a host before it also tries the
// next one (RFC 8305).
const nextAddressDelay = 250 * time.Millisecond

// A Resolver returns at least one IP address of a host, as [net.Resolver] does.
type Resolver interface {
	LookupHost(ctx context.Context, host string) ([]string, error)
}

// Dial connects to HOST:PORT. The dialer's timeout applies to each address of the host, and not to
// the resolver, which has its own timeout: a slow name server does not mean that the peer is
// silent.
func Dial(ctx context.Context, dialer *net.Dialer, r Resolver, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	ips := []string{host}
	if host != "" { // an empty host means this machine
		if ips, err = r.LookupHost(ctx, host); err != nil {
			return nil, err
		}
	}
	return dialFirst(ctx, ips, func(ctx context.Context, ip string) (net.Conn, error) {
		return dialer.DialContext(ctx, "tcp", net.JoinHostPort(ip, port))
	})
}

// dialFirst returns the first connection that succeeds to one of the addresses. ips must not be
// empty.
func dialFirst(
	ctx context.Context, ips []string, dial func(context.Context, string) (net.Conn, error),
) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	connected, failed := make(chan net.Conn), make(chan error, len(ips))
	attempt := func(ip string) {
		c, err := dial(ctx, ip)
		if err != nil {
			failed <- err
			return
		}
		select {
		case connected <- c:
		case <-ctx.Done():
			c.Close()
			failed <- ctx.Err()
		}
	}
	var failures []error
	for next := 0; len(failures) < len(ips); next++ {
		if next < len(ips) {
			go attempt(ips[next])
		}
		select {
		case c := <-connected:
			return c, nil
		case err := <-failed:
			failures = append(failures, err)
		case <-time.After(nextAddressDelay):
		}
	}
	// Prefer a timeout to a refusal: the process may be running at a silent address, even though
	// another address refuses the connection.
	if i := slices.IndexFunc(failures, os.IsTimeout); i >= 0 {
		return nil, failures[i]
	}
	return nil, failures[max(0, slices.IndexFunc(failures, IsNoProcess))]
}

// IsNoProcess reports whether a dial has reached the host, but no process there accepts connections
// on the port. A host that is down or unreachable does not answer at all.
func IsNoProcess(err error) bool {
	var op *net.OpError
	isDial := errors.As(err, &op) && op.Op == "dial"
	return isDial && oserror.Is(err, syscall.ECONNREFUSED, syscall.ECONNRESET)
}
