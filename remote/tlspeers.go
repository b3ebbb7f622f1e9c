package raftremote

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/remote/internal/link"
)

// namedPeersMax limits the number of peers that a problem report lists.
const namedPeersMax = 3

// A peerCheck finds the connected peers that reloaded authorities would reject. The connections
// of members stay open, so the fault would otherwise show only at the next handshake, perhaps weeks
// later. The goroutine of watchCertificate owns it.
type peerCheck struct {
	loaded *TLS
	// rejections caches the result for each open connection, so that its chain is verified only
	// once.
	rejections map[net.Conn]error
}

// checkPeers closes the connections of clients whose peers the authorities would reject, at either
// end. For the connections between members, it sets or clears a problem.
func (s *running) checkPeers(check *peerCheck) {
	causes := map[string]error{}
	for c, err := range check.rejected(s.connections()) {
		if c.Address != "" && s.address != "" {
			causes[fmt.Sprintf("system %q at %s", c.System, c.Address)] = err
			continue
		}
		c.End(err)
		s.transport.Warn("connection closed: the peer's authority was removed",
			c.Conn.RemoteAddr().String(), err)
	}
	problem := check.describe(causes)
	if problem == "" {
		s.peerProblem.Store(nil)
	} else if before := s.peerProblem.Swap(&problem); before == nil {
		s.logger.Error(problem)
	}
}

// connections returns the connections of the link, and those of remoting that have a client's
// certificate.
func (s *running) connections() []link.Connection {
	all := s.transport.Connections()
	for _, c := range s.remotingConns.all() {
		if c.identity.System == "" {
			end := func(error) { c.activity.Close() }
			all = append(all, link.Connection{Conn: c.Conn, End: end})
		}
	}
	return all
}

// rejected yields the connections whose peers the authorities would reject, with the reasons.
func (p *peerCheck) rejected(connections []link.Connection) iter.Seq2[link.Connection, error] {
	return func(yield func(link.Connection, error) bool) {
		known := p.rejections
		p.rejections = make(map[net.Conn]error, len(connections))
		for _, c := range connections {
			err, isKnown := known[c.Conn]
			if !isKnown {
				err = p.verify(c)
			}
			p.rejections[c.Conn] = err
			if err != nil && !yield(c, err) {
				return
			}
		}
	}
}

// describe returns the problem of rejected peers, given by their names, or "" if there are none.
func (p *peerCheck) describe(causes map[string]error) string {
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
