package certs

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"example.com/raftactor/internal/platform/osfile"
	"example.com/raftactor/internal/platform/synced"
)

const (
	// defaultValidity is the validity of certificates by default.
	defaultValidity = 24 * time.Hour
	// authorityValidity is longer than the validity of any certificate.
	authorityValidity = 10 * 365 * 24 * time.Hour
)

// An Authority signs certificates.
type Authority struct {
	// Validity is the time for which new certificates are valid from now on. Default: a day.
	Validity time.Duration

	certificate *x509.Certificate
	key         crypto.PrivateKey
}

// NewAuthority returns a new authority.
func NewAuthority() (*Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template, err := template("a raftactor CA", authorityValidity)
	if err != nil {
		return nil, err
	}
	template.IsCA, template.BasicConstraintsValid = true, true
	template.KeyUsage = x509.KeyUsageCertSign
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	certificate, err := x509.ParseCertificate(der)
	return &Authority{certificate: certificate, key: key}, err
}

// OpenAuthority returns the authority of a directory with certificates. The first call creates it:
// its certificate is DIR/ca.crt, and its private key DIR/authority/ca.key.
func OpenAuthority(dir string) (*Authority, error) {
	keyFile := filepath.Join(dir, "authority", "ca.key")
	a, err := loadAuthority(filepath.Join(dir, "ca.crt"), keyFile)
	if err == nil {
		return a, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("certs: opening the authority in %s: %w", dir, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "ca.crt")); err == nil {
		return nil, fmt.Errorf("certs: %s has ca.crt, but %s is missing: choose another directory",
			dir, keyFile)
	}
	if _, err := os.Stat(keyFile); err == nil {
		return nil, fmt.Errorf("certs: %s exists, but ca.crt is missing in %s: copy it from a "+
			"member, or choose another directory", keyFile, dir)
	}
	a, err = NewAuthority()
	if err != nil {
		return nil, err
	}
	key, err := x509.MarshalPKCS8PrivateKey(a.key)
	if err != nil {
		return nil, err
	}
	if err := synced.MkdirAll(filepath.Dir(keyFile), 0o700); err != nil {
		return nil, err
	}
	if err := synced.WriteFile(keyFile, encode("PRIVATE KEY", key), 0o600); err != nil {
		return nil, err
	}
	return a, synced.WriteFile(filepath.Join(dir, "ca.crt"), a.PEM(), 0o600)
}

// PEM returns the authority's certificate.
func (a *Authority) PEM() []byte { return encode("CERTIFICATE", a.certificate.Raw) }

// Issue returns a certificate and its key in PEM format. identity is raft://CLUSTER/SYSTEM, or
// raft://CLUSTER for a client. hosts are the names and IP addresses of the system; a client needs
// none.
func (a *Authority) Issue(identity string, hosts ...string) (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template, err := template("a raftactor certificate", a.Validity)
	if err != nil {
		return nil, nil, err
	}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{
		x509.ExtKeyUsageServerAuth,
		x509.ExtKeyUsageClientAuth,
	}
	if identity != "" {
		uri, err := url.Parse(identity)
		if err != nil {
			return nil, nil, fmt.Errorf("certs: identity %q: %w", identity, err)
		}
		template.URIs = []*url.URL{uri}
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, private.Public(),
		a.key)
	if err != nil {
		return nil, nil, err
	}
	text, err := x509.MarshalPKCS8PrivateKey(private)
	return encode("CERTIFICATE", der), encode("PRIVATE KEY", text), err
}

// WriteFiles issues a certificate, and writes it to dir as NAME.crt and NAME.key. It also adds the
// authority's certificate to ca.crt, unless it is already there.
func (a *Authority) WriteFiles(dir, name, identity string, hosts ...string) error {
	if name == "ca" || runtime.GOOS == "windows" && strings.EqualFold(name, "ca") {
		return fmt.Errorf("certs: the name %q would replace ca.crt: choose another one", name)
	}
	if osfile.IsReserved(name + ".crt") {
		return fmt.Errorf("certs: Windows allows no file %s.crt: choose another name", name)
	}
	certificate, key, err := a.Issue(identity, hosts...)
	if err != nil {
		return err
	}
	if err := synced.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := a.addTo(filepath.Join(dir, "ca.crt")); err != nil {
		return err
	}
	if err := synced.WriteFile(filepath.Join(dir, name+".crt"), certificate, 0o600); err != nil {
		return err
	}
	return synced.WriteFile(filepath.Join(dir, name+".key"), key, 0o600)
}

func template(name string, validity time.Duration) (*x509.Certificate, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return nil, err
	}
	now := time.Now()
	return &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: name},
		NotBefore: now.Add(-time.Minute), NotAfter: now.Add(cmp.Or(validity, defaultValidity)),
	}, nil
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}
