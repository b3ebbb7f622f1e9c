package raftremote

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/remote/internal/link"
)

// namedPeersMax limits the number of peers that a problem report lists, because there may be
// thousands of clients.
const namedPeersMax = 3

// A peerCheck finds the connected peers that reloaded authorities would reject. Their connections
// stay open, so the fault would otherwise show only at the next handshake, perhaps weeks later.
// The goroutine of watchCertificate owns it.
type peerCheck struct {
	loaded *TLS
	// rejections caches the result for each open connection, so that its chain is verified only
	// once.
	rejections map[net.Conn]error
}

// checkPeers sets or clears the problem of connected peers that the authorities would reject.
func (s *running) checkPeers(check *peerCheck) {
	problem := check.problem(s.transport.Connections())
	if problem == "" {
		s.peerProblem.Store(nil)
	} else if before := s.peerProblem.Swap(&problem); before == nil {
		s.logger.Error(problem)
	}
}

// problem describes the rejected peers of the connections, or returns "" if there are none.
func (p *peerCheck) problem(connections []link.Connection) string {
	rejections, causes := make(map[net.Conn]error, len(connections)), map[string]error{}
	for _, c := range connections {
		err, isKnown := p.rejections[c.Conn]
		if !isKnown {
			err = p.verify(c)
		}
		rejections[c.Conn] = err
		if err != nil {
			causes[peerName(c)] = err
		}
	}
	p.rejections = rejections
	if len(causes) == 0 {
		return ""
	}
	names := slices.Sorted(maps.Keys(causes))
	peers := strings.Join(names[:min(len(names), namedPeersMax)], ", ")
	if len(names) > namedPeersMax {
		peers += fmt.Sprintf(" and %d more", len(names)-namedPeersMax)
	}
	return fmt.Sprintf("the authorities in %s would reject the certificates of open connections "+
		"with %s (%v): add the missing authority to that file, or restart each of these peers "+
		"with a certificate of an authority in it",
		p.loaded.files.names[2], peers, causes[names[0]])
}

// verify returns why the authorities would reject the peer's certificate, ignoring its expiry. A
// connection may outlive its certificate: the peer has usually renewed its files since.
func (p *peerCheck) verify(c link.Connection) error {
	secured, ok := c.Conn.(*tls.Conn)
	if !ok {
		return nil
	}
	sent, use := secured.ConnectionState().PeerCertificates, x509.ExtKeyUsageClientAuth
	if c.IsDialed {
		use = x509.ExtKeyUsageServerAuth
	}
	options := p.loaded.verifyOptions(sent[1:], use)
	if end := sent[0].NotAfter; end.Before(time.Now()) {
		options.CurrentTime = end // otherwise the expiry would hide an unknown authority
	}
	_, err := sent[0].Verify(options)
	var invalid x509.CertificateInvalidError
	if errors.As(err, &invalid) && invalid.Reason == x509.Expired {
		return nil
	}
	return err
}

// peerName names the other end of a connection. The names of members sort before those of clients.
func peerName(c link.Connection) string {
	if c.Address != "" {
		return fmt.Sprintf("system %q at %s", c.System, c.Address)
	}
	host, _, _ := net.SplitHostPort(c.Conn.RemoteAddr().String())
	return "the client at " + host
}
