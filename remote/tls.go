package raftremote

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/remote/internal/link"
)

// TLS has the certificates for mutual TLS 1.3. The certificate of a system with members has the URI
// raft://CLUSTER/SYSTEM, and the host of the system's address. That of a client has the URI
// raft://CLUSTER. Both must be valid for servers and for clients.
type TLS struct {
	// Certificate is that of this system, with its private key.
	Certificate tls.Certificate
	// Authorities sign the certificates of all systems.
	Authorities *x509.CertPool

	files *tlsFiles // nil unless LoadTLS has read them
}

// tlsFiles are files that are read again when they change.
type tlsFiles struct {
	names  [3]string // certificate, key and authorities
	latest atomic.Pointer[TLS]

	mu       sync.Mutex
	contents [3][]byte // guarded by mu
	// validate returns why other systems would reject new contents. Guarded by mu.
	validate func(*TLS) error
}

// reloadInterval is the time between two checks of the files.
const reloadInterval = time.Second

// LoadTLS reads PEM files: this system's certificate with its chain, its private key, and the
// certificates of the authorities. When the files change, new connections use the new contents, and
// existing connections stay. If the new contents are invalid, the old ones stay in use.
func LoadTLS(certificateFile, keyFile, authoritiesFile string) (*TLS, error) {
	f := &tlsFiles{names: [3]string{certificateFile, keyFile, authoritiesFile}}
	if err := f.reload(); err != nil {
		return nil, fmt.Errorf("raftremote: loading TLS files: %w", err)
	}
	return f.latest.Load(), nil
}

// reload reads the files. It does nothing if there are none.
func (f *tlsFiles) reload() (err error) {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	changed := false
	var contents [3][]byte
	for i, name := range f.names {
		if contents[i], err = os.ReadFile(name); err != nil {
			return err
		}
		changed = changed || !bytes.Equal(contents[i], f.contents[i])
	}
	if !changed {
		return nil
	}
	certificate, err := tls.X509KeyPair(contents[0], contents[1])
	if err != nil {
		return fmt.Errorf("certificate %q with key %q: %w", f.names[0], f.names[1], err)
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(contents[2]) {
		return fmt.Errorf("authorities %q: no certificate in PEM format", f.names[2])
	}
	latest := &TLS{Certificate: certificate, Authorities: authorities, files: f}
	if f.validate != nil {
		if err := f.validate(latest); err != nil {
			return err
		}
	}
	f.contents = contents
	f.latest.Store(latest)
	return nil
}

// current returns the newest certificates.
func (t *TLS) current() *TLS {
	if t.files == nil {
		return t
	}
	return t.files.latest.Load()
}

// validateReloads has the contents of changed files validated for this system.
func (t *TLS) validateReloads(c Config) {
	if t.files != nil {
		t.files.mu.Lock()
		defer t.files.mu.Unlock()
		t.files.validate = func(latest *TLS) error { return latest.validate(c) }
	}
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
	id, _ := identityOf(leaf)
	return id
}

// validate returns the reasons for which other systems would reject the certificate.
func (t *TLS) validate(c Config) error {
	if t.Authorities == nil {
		return errors.New("TLS.Authorities is required")
	}
	leaf, err := t.leaf()
	if err != nil {
		return err
	}
	id, err := identityOf(leaf)
	if err != nil {
		return err
	}
	faults := []error{t.verify(leaf)}
	if c.ClusterID != "" && c.ClusterID != id.Cluster {
		faults = append(faults, fmt.Errorf("ClusterID is %q, but the certificate is for cluster %q",
			c.ClusterID, id.Cluster))
	}
	if c.Listen == "" {
		return errors.Join(faults...)
	}
	if id.System == "" {
		faults = append(faults, fmt.Errorf("the certificate is a client's: a system that listens "+
			"needs the URI raft://%s/SYSTEM", id.Cluster))
	} else if c.System != "" && c.System != id.System {
		faults = append(faults, fmt.Errorf("System is %q, but the certificate is for system %q",
			c.System, id.System))
	}
	address := c.Advertise
	orDefault(&address, c.Listen)
	if host, _, err := splitAddress(address); err == nil && leaf.VerifyHostname(host) != nil {
		faults = append(faults, fmt.Errorf("the certificate is not valid for the host of %s: %w",
			address, leaf.VerifyHostname(host)))
	}
	return errors.Join(faults...)
}

// verify checks the certificate as the other systems will.
func (t *TLS) verify(leaf *x509.Certificate) error {
	intermediates := x509.NewCertPool()
	for _, der := range t.Certificate.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			intermediates.AddCert(c)
		}
	}
	for _, use := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		_, err := leaf.Verify(x509.VerifyOptions{
			Roots: t.Authorities, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{use},
		})
		if err != nil {
			return fmt.Errorf("other systems would reject TLS.Certificate, which must be signed "+
				"by one of TLS.Authorities, and be valid for servers and clients: %w", err)
		}
	}
	return nil
}

// expiry returns the end of the certificate's validity, and whether less than a quarter is left.
func (t *TLS) expiry() (end time.Time, isSoon bool) {
	leaf, err := t.leaf()
	if err != nil {
		return time.Time{}, false
	}
	quarter := leaf.NotAfter.Sub(leaf.NotBefore) / 4
	return leaf.NotAfter, time.Until(leaf.NotAfter) < quarter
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

func handshake(ctx context.Context, c *tls.Conn) (net.Conn, Identity, error) {
	if err := c.HandshakeContext(ctx); err != nil {
		err = fmt.Errorf("TLS handshake: %w", link.CertificateRefusal(err))
		return nil, Identity{}, err
	}
	id, err := identityOf(c.ConnectionState().PeerCertificates[0])
	return c, id, err
}

// identityScheme is the scheme of the URI in a certificate.
const identityScheme = "raft"

// identityOf returns the identity in a certificate, which has exactly one.
func identityOf(c *x509.Certificate) (id Identity, err error) {
	for _, uri := range c.URIs {
		if uri.Scheme != identityScheme {
			continue
		}
		if id.Certificate != nil {
			return Identity{}, errors.New("the certificate has two identities, want one URI " +
				"raft://CLUSTER/SYSTEM")
		}
		if id, err = parseIdentity(uri); err != nil {
			return Identity{}, err
		}
		id.Certificate = c
	}
	if id.Certificate == nil {
		return Identity{}, errors.New("the certificate has no identity: want the URI " +
			"raft://CLUSTER/SYSTEM for a system with members, or raft://CLUSTER for a client")
	}
	return id, nil
}

func parseIdentity(uri *url.URL) (Identity, error) {
	system := strings.TrimPrefix(uri.Path, "/")
	isPlain := uri.Opaque == "" && uri.User == nil && uri.RawQuery == "" && uri.Fragment == ""
	if !isPlain || uri.Host == "" || strings.Contains(system, "/") ||
		len(uri.String()) > nameBytesMax {
		return Identity{}, fmt.Errorf("invalid URI %q in a certificate: want "+
			"raft://CLUSTER/SYSTEM, or raft://CLUSTER for a client", uri)
	}
	return Identity{Cluster: uri.Host, System: system}, nil
}
