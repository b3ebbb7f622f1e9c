package raftctl

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"

	raftremote "example.com/raftactor/remote"
)

// Members and clients accept the certificates. All are of one authority, or there is an error.
func TestCertificates(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "certs")
	for _, host := range []string{"db1", "db2"} { // the second call adds a host
		if code, _, stderr := ctl("certs", dir, host); code != exitOK {
			t.Fatalf("got code %d and %q", code, stderr)
		}
	}
	for name, listen := range map[string]string{"db1": "db1:7001", "db2": "localhost:7001", "client": ""} {
		tls, err := raftremote.LoadTLS(filepath.Join(dir, name+".crt"), filepath.Join(dir, name+".key"),
			filepath.Join(dir, "ca.crt"))
		must(t, err)
		must(t, raftremote.Config{Listen: listen, TLS: tls}.Validate())
	}
	must(t, os.RemoveAll(filepath.Join(dir, "authority")))
	if code, _, stderr := ctl("certs", dir, "db3"); code != exitFailed || !strings.Contains(stderr, "ca.key is missing") {
		t.Errorf("got code %d and %q, want an error", code, stderr)
	}
	if code, _, stderr := ctl("certs", dir); code != exitUsage || !strings.Contains(stderr, "certs --help") {
		t.Errorf("got code %d and %q, want the usage", code, stderr)
	}
}

func TestRenewalKeepsTheClusterAndOtherCertificates(t *testing.T) {
	dir := t.TempDir()
	load := func(name string) *x509.Certificate {
		name = filepath.Join(dir, name)
		pair, err := tls.LoadX509KeyPair(name+".crt", name+".key")
		must(t, err)
		return pair.Leaf
	}
	ctl("certs", dir, "db1", "--cluster", "prod")
	client, old := load("client"), load("db1")
	ctl("certs", dir, "db1")
	if c := load("db1"); c.Equal(old) || c.URIs[0].Host != "prod" || !load("client").Equal(client) {
		t.Errorf("got %v, want a new certificate of prod for db1 only", c.URIs)
	}
	if code, _, _ := ctl("certs", dir, "db1", "--cluster", "test"); code != exitFailed {
		t.Errorf("another cluster: got code %d", code)
	}
	ctl("certs", dir, "client")
	if c := load("client"); c.Equal(client) || c.URIs[0].String() != "raft://prod" {
		t.Errorf("got %v, want a new certificate for clients", c.URIs)
	}
}

// A renewal in the wrong directory creates a CA that no member trusts.
func TestCertsReportsWhetherItHasCreatedTheCA(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "certs")
	expectOutput(t, exitOK, "Created a new CA in "+dir, "certs", dir, "db1")
	expectOutput(t, exitOK, "Used the existing CA in "+dir, "certs", dir, "db1")
}

func TestAClientsCertificateCanNameItsHost(t *testing.T) {
	dir := t.TempDir()
	if code, _, stderr := ctl("certs", dir, "db1", "--clients", "web1,web2"); code != exitOK {
		t.Fatalf("got code %d and %q", code, stderr)
	}
	name := filepath.Join(dir, "client-web2")
	pair, err := tls.LoadX509KeyPair(name+".crt", name+".key")
	must(t, err)
	must(t, pair.Leaf.VerifyHostname("web2"))
	if got := pair.Leaf.URIs[0].String(); got != "raft://raftactor" {
		t.Errorf("got the identity %s, want a client's", got)
	}
}
