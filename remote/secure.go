package raftremote

import (
	"context"
	"crypto/tls"
	"crypto/x509"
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
	if len(s.Members) > 0 { // package tls cannot verify a chain without a host
		config.InsecureSkipVerify = true
		config.VerifyConnection = func(state tls.ConnectionState) error {
			return s.verifyServer(state.PeerCertificates, config.ServerName)
		}
	}
	return s.handshake(ctx, tls.Client(c, config))
}

func (security) CheckHost(id Identity, host string) error { return checkHost(id, host) }

// verifyServer verifies the certificates of the system that was dialed at a host.
func (t *TLS) verifyServer(sent []*x509.Certificate, host string) error {
	if _, err := t.current().chains(sent[0], sent[1:], x509.ExtKeyUsageServerAuth); err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: sent, Err: err}
	}
	id, err := t.identityOf(sent[0])
	if err == nil {
		err = checkHost(id, host)
	}
	if err != nil {
		return &link.RefusedError{Reason: err.Error()}
	}
	return nil
}

// server secures a connection that another system has dialed. It calls started after the first
// message.
func (t *TLS) server(ctx context.Context, c net.Conn, started func()) (net.Conn, Identity, error) {
	config := t.config()
	// During the handshake, so that the other system learns that its certificate is the cause.
	config.VerifyConnection = func(state tls.ConnectionState) error {
		_, err := t.identityOf(state.PeerCertificates[0])
		return err
	}
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		started()
		return config, nil
	}
	return t.handshake(ctx, tls.Server(c, config))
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

func (t *TLS) handshake(ctx context.Context, c *tls.Conn) (net.Conn, Identity, error) {
	if err := c.HandshakeContext(ctx); err != nil {
		err = fmt.Errorf("TLS handshake: %w", link.CertificateRefusal(err))
		return nil, Identity{}, err
	}
	id, err := t.identityOf(c.ConnectionState().PeerCertificates[0])
	if err != nil {
		return nil, Identity{}, &link.RefusedError{Reason: err.Error()}
	}
	return c, id, nil
}
