package raftremote

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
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
	// Package tls cannot verify a chain without also checking the host, which members that are
	// identified by a URI need not match. verifyServer verifies the chain instead.
	config.InsecureSkipVerify = len(s.Members) > 0
	var id Identity
	config.VerifyConnection = func(state tls.ConnectionState) (err error) {
		id, err = s.verifyServer(state, config.ServerName)
		return err
	}
	secured := tls.Client(c, config)
	if err := handshake(ctx, secured); err != nil {
		if refused, ok := errors.AsType[*link.RefusedError](err); ok {
			err = fmt.Errorf("TLS handshake: %w",
				&link.RefusedError{Reason: refused.Reason + s.describeFiles()})
		}
		return nil, Identity{}, err
	}
	return secured, id, nil
}

func (security) CheckHost(id Identity, host string) error { return checkHost(id, host) }

// verifyServer returns the identity of the system that was dialed at a host.
func (t *TLS) verifyServer(state tls.ConnectionState, host string) (id Identity, err error) {
	sent, chains := state.PeerCertificates, state.VerifiedChains
	if len(chains) == 0 {
		chains, err = t.current().chains(sent[0], sent[1:], x509.ExtKeyUsageServerAuth)
		if err != nil {
			return id, &tls.CertificateVerificationError{UnverifiedCertificates: sent, Err: err}
		}
	}
	if id, err = t.identityOf(chains); err == nil {
		err = checkHost(id, host)
	}
	if err != nil {
		return id, &link.RefusedError{Reason: err.Error()}
	}
	return id, nil
}

// server secures a connection that another system has dialed. It calls started after the first
// message.
func (t *TLS) server(ctx context.Context, c net.Conn, started func()) (net.Conn, Identity, error) {
	config := t.config()
	// Check the identity during the handshake, so that the other system learns that its certificate
	// is the reason for a rejection.
	var id Identity
	config.VerifyConnection = func(state tls.ConnectionState) (err error) {
		id, err = t.identityOf(state.VerifiedChains)
		return err
	}
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		started()
		return config, nil
	}
	secured := tls.Server(c, config)
	if err := handshake(ctx, secured); err != nil {
		return nil, Identity{}, err
	}
	return secured, id, nil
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

func handshake(ctx context.Context, c *tls.Conn) error {
	if err := c.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("TLS handshake: %w", link.CertificateRefusal(err))
	}
	return nil
}
