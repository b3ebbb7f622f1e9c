package raftremote

import (
	"context"
	"fmt"
	"net"
	"sync"

	"google.golang.org/grpc/credentials"
)

// grpcCredentials authenticate the connections of gRPC, and take those of other Remotes away from
// it.
type grpcCredentials struct {
	credentials.TransportCredentials // insecure ones, for the methods that do not matter here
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
	s := g.remote.running.Load()
	if s == nil {
		return nil, nil, ErrStopped
	}
	c, err := s.authenticate(raw)
	if err == nil && !c.isLink() { // the link checks it, too, and sends the reason
		err = s.checkCluster(c.identity)
	}
	if err != nil {
		s.reject(raw, err)
		return nil, nil, err
	}
	if c.isLink() {
		s.transport.Accept(c.Conn, c.activity, c.identity, func() { s.handshakes.remove(raw) })
		return nil, nil, credentials.ErrConnDispatched
	}
	s.handshakes.remove(raw)
	if s.remotingConns.Add(1) > int64(s.cfg.ClientConnectionsMax) {
		s.remotingConns.Add(-1)
		err := fmt.Errorf("there are %d connections of Proto.Actor's remoting already, the limit",
			s.cfg.ClientConnectionsMax)
		s.reject(raw, err)
		return nil, nil, err
	}
	closed := sync.OnceFunc(func() { s.remotingConns.Add(-1) })
	return &startedConn{c.Conn, c.start, closed}, newAuthInfo(c.identity), nil
}

// A startedConn is a connection whose first bytes were read already.
type startedConn struct {
	net.Conn
	start  []byte
	closed func() // called by Close
}

func (c *startedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

func (c *startedConn) Read(b []byte) (int, error) {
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

// checkCluster returns an error for a certificate of another cluster. An authority may sign for
// many.
func (r *Remote) checkCluster(id Identity) error {
	if r.cfg.TLS != nil && id.Cluster != r.cfg.ClusterID {
		return fmt.Errorf("the certificate is for cluster %q, want %q", id.Cluster, r.cfg.ClusterID)
	}
	return nil
}

// Clone implements [credentials.TransportCredentials].
func (g grpcCredentials) Clone() credentials.TransportCredentials { return g }
