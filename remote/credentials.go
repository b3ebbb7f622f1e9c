package raftremote

import (
	"context"
	"fmt"
	"net"

	"google.golang.org/grpc/credentials"
)

// grpcCredentials authenticate gRPC's connections. On a shared port, they also divert the
// connections of other Remotes from gRPC to the link.
type grpcCredentials struct {
	credentials.TransportCredentials // insecure credentials, for the remaining methods
	remote                           *Remote
}

// authInfo is the identity of a connection.
type authInfo struct {
	credentials.CommonAuthInfo
	identity Identity
}

// AuthType implements [credentials.AuthInfo].
func (authInfo) AuthType() string { return "raftremote" }

func newAuthInfo(id Identity) authInfo {
	return authInfo{credentials.CommonAuthInfo{SecurityLevel: credentials.PrivacyAndIntegrity}, id}
}

// ServerHandshake implements [credentials.TransportCredentials].
func (g grpcCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if c, ok := raw.(*admittedConn); ok { // the gateway has already authenticated it
		return c, newAuthInfo(c.identity), nil
	}
	s := g.remote.latest.Load()
	if s == nil {
		return nil, nil, ErrStopped
	}
	c, err := s.admit(raw)
	if err != nil {
		return nil, nil, err
	}
	if c == nil {
		return nil, nil, credentials.ErrConnDispatched
	}
	return c, newAuthInfo(c.identity), nil
}

// An admittedConn is a connection of Proto.Actor's remoting. Read first returns the bytes that
// admit has already consumed.
type admittedConn struct {
	*authenticated
	closed func() // called by Close
}

func (c *admittedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

func (c *admittedConn) Read(b []byte) (int, error) {
	if len(c.start) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.start)
	c.start = c.start[n:]
	return n, nil
}

// ClientHandshake implements [credentials.TransportCredentials].
func (g grpcCredentials) ClientHandshake(ctx context.Context, address string, raw net.Conn) (
	net.Conn, credentials.AuthInfo, error,
) {
	c, id, err := security{g.remote.cfg.TLS}.Client(ctx, raw, address)
	if err == nil {
		err = g.remote.checkCluster(id)
	}
	return c, newAuthInfo(id), err
}

// checkCluster returns an error for a certificate of a different cluster. One CA may sign for many
// clusters.
func (r *Remote) checkCluster(id Identity) error {
	if r.cfg.TLS != nil && id.Cluster != r.cfg.ClusterID {
		return fmt.Errorf("the certificate is for cluster %q, want %q", id.Cluster, r.cfg.ClusterID)
	}
	return nil
}

// Clone implements [credentials.TransportCredentials].
func (g grpcCredentials) Clone() credentials.TransportCredentials { return g }
