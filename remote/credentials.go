package raftremote

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"

	"google.golang.org/grpc/credentials"

	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/internal/platform/protoremote"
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
func (authInfo) AuthType() string { return protoremote.SharedAuthType }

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

// An admittedConn is a connection of Proto.Actor's remoting.
type admittedConn struct {
	rewoundConn
	identity Identity
	closed   func() // called by Close
}

func (c *admittedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

// ClientHandshake implements [credentials.TransportCredentials].
func (g grpcCredentials) ClientHandshake(ctx context.Context, address string, raw net.Conn) (
	net.Conn, credentials.AuthInfo, error,
) {
	c, id, err := security{g.remote.cfg.TLS}.Client(ctx, raw, address)
	if g.remote.cfg.InsecureRemoting && mayLackTLS(err) {
		raw.Close()
		c, err = protoremote.Dial(ctx, raw.RemoteAddr().String())
		return c, newAuthInfo(Identity{}), err
	}
	if err == nil {
		err = g.remote.checkCluster(id)
	}
	return c, newAuthInfo(id), err
}

// mayLackTLS reports whether a handshake has failed as it does at a server in plain text. That
// server sends the start of HTTP/2, and closes the connection, which may discard what it has sent.
func mayLackTLS(err error) bool {
	return errors.As(err, new(tls.RecordHeaderError)) || errors.Is(err, io.EOF) ||
		oserror.Is(err, syscall.ECONNRESET, syscall.EPIPE)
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
