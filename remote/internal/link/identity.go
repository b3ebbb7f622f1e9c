package link

import (
	"crypto/x509"
	"net"

	"example.com/raftactor/internal/observe/raftstatus"
)

// An Identity is the verified identity of another system, from its certificate. It is empty without
// TLS.
type Identity struct {
	// Cluster and System come from the URI raft://CLUSTER/SYSTEM. System is empty for a client.
	// Without that URI, they are TLS.Cluster and the name that matches TLS.Members.
	Cluster, System string
	// Certificate is the whole certificate, or nil without TLS.
	Certificate *x509.Certificate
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
	case raftstatus.CompareReleases(h.release, raftstatus.LastRelease) < 0:
		return refuse("%s runs a raftactor before %s: %s", name, raftstatus.LastRelease,
			raftstatus.UpgradeRemedy)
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
		return nil // a client needs neither a system name nor a host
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

// checkMember returns an error if the hello of an incoming connection has an unknown kind or, for a
// connection between members, a wrong or duplicate address or name.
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
