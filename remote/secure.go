package raftremote

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"

	"example.com/raftactor/remote/internal/link"
)

// security secures the connections that this system dials.
type security struct{ *TLS }

var _ link.Security = security{}

func (s security) Client(ctx context.Context, c net.Conn, address string) (net.Conn, Identity,
	error,
) {
	config := s.config()
	config.ServerName, _, _ = net.SplitHostPort(address)
	return handshake(ctx, tls.Client(c, config))
}

// server secures a connection that another system has dialed. It calls started after the first
// message.
func (t *TLS) server(ctx context.Context, c net.Conn, started func()) (net.Conn, Identity, error) {
	config := t.config()
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		started()
		return config, nil
	}
	return handshake(ctx, tls.Server(c, config))
}

// config returns the configuration for one handshake.
func (t *TLS) config() *tls.Config {
	now := t.current()
	return &tls.Config{
		Certificates: []tls.Certificate{now.Certificate}, MinVersion: tls.VersionTLS13,
		RootCAs: now.Authorities, ClientCAs: now.Authorities,
		ClientAuth: tls.RequireAndVerifyClientCert,
		NextProtos: []string{"h2"}, SessionTicketsDisabled: true,
	}
}

func handshake(ctx context.Context, c *tls.Conn) (net.Conn, Identity, error) {
	if err := c.HandshakeContext(ctx); err != nil {
		err = fmt.Errorf("TLS handshake: %w", link.CertificateRefusal(err))
		return nil, Identity{}, err
	}
	id, err := identityOf(c.ConnectionState().PeerCertificates[0])
	return c, id, err
}
