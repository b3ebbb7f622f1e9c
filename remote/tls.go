package raftremote

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
)

// TLS contains the certificates for mutual TLS 1.3. The certificate of a system with members must
// contain the URI raft://CLUSTER/SYSTEM, and the host of the system's address. A client's
// certificate must contain the URI raft://CLUSTER. To accept certificates without these URIs, set
// Members and Clients. A member's certificate must be valid for both server and client
// authentication. Set all fields before the first use.
//
// # Changing the issuer
//
// To move a running group to a different issuer:
//
//  1. Restart the members one by one, and then the clients, with both CAs and the patterns. If the
//     cluster name in the old URIs is not "raftactor", set Cluster (RAFTACTOR_TLS_CLUSTER) to that
//     name.
//  2. Restart each process with its new certificate. Replacing the files is not enough, because a
//     running process keeps its name.
//  3. Remove the old CA.
type TLS struct {
	// Certificate is this system's certificate, with its private key.
	Certificate tls.Certificate
	// Authorities sign the certificates of all systems.
	Authorities *x509.CertPool

	// Members are patterns for the certificates of systems with members, such as "db-*.example.com"
	// or "spiffe://example.com/db/*". They apply to URIs, DNS names, IP addresses and the common
	// name. A star stays within one label, or one segment of a URI. The first name that matches
	// becomes the name of the system. Unless that name is a URI, the certificate must also be valid
	// for the system's host. A name outside the name constraints of its issuer does not match.
	Members []string
	// Clients are the corresponding patterns for the certificates of clients. A certificate that
	// matches no pattern is rejected.
	Clients []string
	// Cluster is the cluster of the certificates that match a pattern. Default "raftactor".
	Cluster string
	// Shared allows systems to have the same name, as with one certificate for all. Any holder of
	// that certificate can then speak for the members of all these systems.
	// To revoke the access of one process, you must replace the certificate in all of them.
	Shared bool

	files *tlsFiles // nil unless LoadTLS has read them
	// notes name the files with certificates that LoadTLS has skipped.
	notes []string
}

// leaf returns this system's own certificate.
func (t *TLS) leaf() (*x509.Certificate, error) {
	if t.Certificate.Leaf != nil {
		return t.Certificate.Leaf, nil
	}
	if len(t.Certificate.Certificate) == 0 || t.Certificate.PrivateKey == nil {
		return nil, errors.New("TLS.Certificate is empty: LoadTLS reads a certificate and its " +
			"key from files")
	}
	leaf, err := x509.ParseCertificate(t.Certificate.Certificate[0])
	if err != nil {
		return nil, fmt.Errorf("TLS.Certificate: %w", err)
	}
	return leaf, nil
}

// identity returns the identity of this system, which is empty if the certificate is invalid.
func (t *TLS) identity() Identity {
	leaf, err := t.leaf()
	if err != nil {
		return Identity{}
	}
	id, _ := t.identityOf(t.ownChains(leaf))
	return id
}

// validate returns the reasons for which other systems would reject the certificate.
func (t *TLS) validate(c Config) error {
	if err := t.validateContents(c); err != nil {
		return fmt.Errorf("%w%s", err, t.describeFiles())
	}
	return nil
}

func (t *TLS) validateContents(c Config) error {
	if t.Authorities == nil {
		return errors.New("TLS.Authorities is required")
	}
	leaf, err := t.leaf()
	if err != nil {
		return err
	}
	if err := c.TLS.validatePatterns(); err != nil {
		return err
	}
	id, err := c.TLS.identityOf(t.ownChains(leaf)) // t lacks the patterns if it was reloaded
	if err != nil {
		return err
	}
	faults := []error{t.withNotes(t.verify(leaf, c.Listen != ""))}
	if c.ClusterID != "" && c.ClusterID != id.Cluster {
		faults = append(faults, fmt.Errorf("ClusterID is %q, but the certificate is for cluster %q",
			c.ClusterID, id.Cluster))
	}
	if c.Listen == "" {
		return errors.Join(faults...)
	}
	if id.System == "" {
		faults = append(faults, fmt.Errorf("the certificate is a client's: a system that listens "+
			"needs the URI raft://%s/SYSTEM, or a name among the TLS members", id.Cluster))
	} else if c.System != "" && c.System != id.System {
		faults = append(faults, fmt.Errorf("System is %q, but the certificate is for system %q",
			c.System, id.System))
	}
	address := c.Advertise
	orDefault(&address, c.Listen)
	if host, _, err := splitAddress(address); err == nil && checkHost(id, host) != nil {
		faults = append(faults, fmt.Errorf("the certificate is not valid for the host of %s: %w",
			address, checkHost(id, host)))
	}
	return errors.Join(faults...)
}

// verify checks the certificate as the other systems will.
func (t *TLS) verify(leaf *x509.Certificate, isServer bool) error {
	_, err := t.chains(leaf, t.intermediates(), x509.ExtKeyUsageClientAuth)
	if err == nil && isServer {
		_, err = t.chains(leaf, t.intermediates(), x509.ExtKeyUsageServerAuth)
	}
	if invalid, ok := err.(x509.CertificateInvalidError); ok && invalid.Reason == x509.Expired {
		return fmt.Errorf("other systems would reject TLS.Certificate: %w: renew the certificate "+
			"of %q, or correct this host's clock", err, invalid.Cert.Subject)
	}
	if err != nil {
		return fmt.Errorf("other systems would reject TLS.Certificate, which must be signed by "+
			"one of TLS.Authorities and, for members, be valid for servers and clients: %w", err)
	}
	return nil
}

// ownChains returns the chains of this system's certificate, or just the certificate if it has no
// valid chain, an error that verify reports.
func (t *TLS) ownChains(leaf *x509.Certificate) [][]*x509.Certificate {
	chains, err := t.chains(leaf, t.intermediates(), x509.ExtKeyUsageClientAuth)
	if err != nil {
		return [][]*x509.Certificate{{leaf}}
	}
	return chains
}

// intermediates returns the certificates that this system sends after its own.
func (t *TLS) intermediates() (all []*x509.Certificate) {
	sent := t.Certificate.Certificate
	for _, der := range sent[min(1, len(sent)):] {
		if c, err := x509.ParseCertificate(der); err == nil {
			all = append(all, c)
		}
	}
	return all
}

// chains returns the valid chains from a certificate to the authorities.
func (t *TLS) chains(leaf *x509.Certificate, others []*x509.Certificate, use x509.ExtKeyUsage) (
	[][]*x509.Certificate, error,
) {
	return leaf.Verify(t.verifyOptions(others, use))
}

// verifyOptions returns the options for a certificate that was sent together with the intermediate
// certificates in others.
func (t *TLS) verifyOptions(others []*x509.Certificate, use x509.ExtKeyUsage) x509.VerifyOptions {
	intermediates := x509.NewCertPool()
	for _, c := range others {
		intermediates.AddCert(c)
	}
	return x509.VerifyOptions{
		Roots: t.Authorities, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{use},
	}
}
