package link

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"
)

// An Identity is the verified identity of another system, from its certificate. It is empty without
// TLS.
type Identity struct {
	// Cluster and System are those of the URI raft://CLUSTER/SYSTEM. System is empty for a client.
	// Without such a URI, they are TLS.Cluster and the name that matches TLS.Members.
	Cluster, System string
	// Certificate is the whole certificate, or nil without TLS.
	Certificate *x509.Certificate
}

// A connKind is the kind of a connection. Each kind is a connection of its own, so that heartbeats
// do not wait behind entries, and entries not behind snapshots.
type connKind uint8

const (
	// controlConn has everything that is not on another one.
	controlConn connKind = iota
	// entriesConn has the entries, what must not overtake them, and forwarded requests.
	entriesConn
	snapshotConn
	// clientConn has the requests of clients and actors, and the replies.
	clientConn

	connKinds
)

var connKindNames = [connKinds]string{"control", "entries", "snapshots", "client"}

func (k connKind) String() string {
	if k >= connKinds {
		return "unknown"
	}
	return connKindNames[k]
}

// A hello is the first frame of each direction.
type hello struct {
	// versionMin and versionMax are the supported versions of the protocol. Both sides use the
	// highest common one.
	versionMin, versionMax uint32
	kind                   connKind
	cluster, system        string
	// address is the sender's own one, under which its members are known. It is empty if the system
	// only has clients. dialed is the address that the sender has dialed.
	address, dialed string
	// process is a random number that identifies the sender's process.
	process uint64
	// frameBytesMax is the largest frame that the sender accepts.
	frameBytesMax uint32
	// peerTimeoutMs is the sender's PeerTimeout. Older systems send none.
	peerTimeoutMs uint32
}

func (c *coder) hello(h *hello) {
	uvarint(c, &h.versionMin)
	uvarint(c, &h.versionMax)
	uvarint(c, &h.kind)
	c.string(&h.cluster)
	c.string(&h.system)
	c.string(&h.address)
	c.string(&h.dialed)
	fixed(c, &h.process)
	uvarint(c, &h.frameBytesMax)
	uvarint(c, &h.peerTimeoutMs)
}

const (
	// helloBytesMax limits the frames before the end of the handshake.
	helloBytesMax = 4 << 10
	// FrameBytesMin is the frame size that each system must accept.
	FrameBytesMin = 4 << 20
)

// HandshakeTimeout limits the time of a handshake, which has two round trips with TLS.
func (t *Transport) HandshakeTimeout() time.Duration {
	return 2 * max(t.cfg.PeerTimeout, DefaultPeerTimeout)
}

// A RefusedError is the reason why one of two systems refuses a connection.
type RefusedError struct{ Reason string }

func (e *RefusedError) Error() string { return "connection refused by the protocol: " + e.Reason }

func refuse(format string, args ...any) error {
	return &RefusedError{Reason: shorten(fmt.Sprintf(format, args...))}
}

// CertificateRefusal returns an error as a [*RefusedError] if one side rejects the other one's
// certificate.
func CertificateRefusal(err error) error {
	var expired x509.CertificateInvalidError
	var invalid *tls.CertificateVerificationError
	var alert *net.OpError
	switch {
	case errors.As(err, &expired) && expired.Reason == x509.Expired:
		if start := expired.Cert.NotBefore; time.Now().Before(start) {
			return refuse("its certificate is not valid before %v: check this machine's clock",
				start.UTC().Format(time.RFC3339))
		}
		return refuse("its certificate was valid until %v: replace its file",
			expired.Cert.NotAfter.UTC().Format(time.RFC3339))
	case errors.As(err, &invalid):
		return refuse("its certificate is not accepted here: %v: compare it with this system's "+
			"authorities", invalid.Err)
	case errors.As(err, &alert) && alert.Op == "remote error":
		if strings.HasSuffix(alert.Err.Error(), "handshake failure") {
			return refuse("%v: does it run without TLS?", alert.Err)
		}
		return refuse("it does not accept this system's certificate: %v: its log has the reason",
			alert.Err)
	default:
		return err
	}
}

func (t *Transport) hello(kind connKind, dialed string) *hello {
	return &hello{
		versionMin: versionMin, versionMax: versionMax, kind: kind, cluster: t.cfg.Cluster,
		system: t.cfg.System, address: t.cfg.Address, dialed: dialed, process: t.process,
		frameBytesMax: uint32(t.frameBytesMax()),
		peerTimeoutMs: uint32(t.cfg.PeerTimeout.Milliseconds()),
	}
}

// checkPeer returns an error if this system must not be connected with another one.
func (t *Transport) checkPeer(h *hello, id Identity) error {
	name := h.system
	if name == "" {
		name = "a client"
	}
	switch {
	case h.versionMin > versionMax || h.versionMax < versionMin:
		return refuse("%s has versions %d to %d of the protocol, and %s has %d to %d: upgrade "+
			"one of them",
			name, h.versionMin, h.versionMax, t.cfg.System, versionMin, versionMax)
	case h.cluster != t.cfg.Cluster:
		return refuse("%s belongs to cluster %q, and %s to cluster %q: check ClusterID and the "+
			"certificates",
			name, h.cluster, t.cfg.System, t.cfg.Cluster)
	case h.frameBytesMax < FrameBytesMin:
		return refuse("%s accepts frames of %d bytes, want %d or more", name, h.frameBytesMax,
			FrameBytesMin)
	case h.process == t.process:
		return refuse("%s has dialed itself: a member has the wrong address", name)
	}
	return t.checkIdentity(h, id)
}

// checkIdentity compares a hello with the certificate.
func (t *Transport) checkIdentity(h *hello, id Identity) error {
	if t.cfg.Security == nil {
		return nil
	}
	if id.Cluster != h.cluster {
		return refuse("the certificate of %q is for cluster %q, want %q", h.system, id.Cluster,
			h.cluster)
	}
	if h.address == "" {
		return nil // a client
	}
	if id.System == "" || id.System != h.system {
		return refuse("%q at %s has a certificate for system %q: a member's certificate needs "+
			"the URI raft://%s/%s, or a name among the TLS members", h.system, h.address,
			id.System, h.cluster, h.system)
	}
	host, _, err := net.SplitHostPort(h.address)
	if err == nil {
		err = t.cfg.Security.CheckHost(id, host)
	}
	if err != nil {
		return refuse("the certificate of %q is not valid for its address %s: %v", h.system,
			h.address, err)
	}
	return nil
}

// checkMember returns an error if the other system must not dial this one for its members.
func (t *Transport) checkMember(h *hello) error {
	switch {
	case h.kind >= connKinds:
		return refuse("%q dials a connection of kind %d, which %s does not know", h.system, h.kind,
			t.cfg.System)
	case h.kind == clientConn:
		return nil
	case h.address == "":
		return refuse("the dialing system has no address: set Listen")
	case h.dialed != t.cfg.Address:
		return refuse("%s has dialed %s, but that is %s: give each member the same address on "+
			"all systems", h.system, h.dialed, t.cfg.Address)
	case h.address == t.cfg.Address:
		return refuse("%s has the same address as %s: %s", h.system, t.cfg.System, h.address)
	case h.system == t.cfg.System && !t.cfg.IsNameShared:
		return refuse("the systems at %s and %s have the same name %q: each needs a "+
			"certificate of its own, unless TLS is set to shared", h.address, t.cfg.Address,
			h.system)
	}
	return nil
}

// sendHello sends a hello or, after an error, the reason.
func (c *conn) sendHello(h *hello, err error) error {
	var refused *RefusedError
	if errors.As(err, &refused) {
		_, err = c.Write(EncodeRefusal(refused.Reason))
		return err
	}
	f := newFrame(nil)
	f.encodePart(partHello, func() { f.hello(h) })
	_, err = c.Write(f.frame())
	return err
}

// EncodeRefusal returns the frame that refuses a connection.
func EncodeRefusal(reason string) []byte {
	f := newFrame(nil)
	f.encodePart(partRefusal, func() { f.string(&reason) })
	return f.frame()
}

// receiveHello receives the other side's hello, or its refusal as an error.
func (c *conn) receiveHello() error {
	f, err := c.frames.read()
	if err != nil {
		return err
	}
	isKnown := false
	f.decodeParts(func(kind uint8) {
		switch kind {
		case partHello:
			f.hello(&c.remote)
			isKnown = true
		case partRefusal:
			var reason string
			f.string(&reason)
			err = refuse("%s", reason)
		}
	})
	if err == nil && (f.failed || !isKnown) {
		err = fmt.Errorf("%w: expected a hello", errMalformed)
	}
	return err
}
