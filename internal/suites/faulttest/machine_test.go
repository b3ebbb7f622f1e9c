//go:build unix

package faulttest

import (
	"crypto/tls"
	"net"
	"path/filepath"
	"testing"

	"example.com/raftactor/internal/harness/proxytest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

// A machine is a host with an address, a certificate and a directory. It outlives its processes.
type machine struct {
	name, dir, certificate string
	// address is that of the proxy, and listen that of the process.
	address, listen string
	tls             *tls.Config

	// Owned by the goroutine of the test.

	// process and proxy are nil while the machine is stopped.
	process *process
	proxy   net.Listener
	// committedAtStart are commit indices that the groups had reached before the process started.
	committedAtStart []uint64
}

func newMachine(t *testing.T, authority *certs.Authority, name, identity string) *machine {
	home := t.TempDir()
	must(t, authority.WriteFiles(home, name, identity, "127.0.0.1"))
	path := filepath.Join(home, name)
	files, err := raftremote.LoadTLS(path+".crt", path+".key", filepath.Join(home, "ca.crt"))
	must(t, err)
	return &machine{
		name: name, dir: filepath.Join(home, "data"), certificate: path,
		address: proxytest.FreeAddress(t), listen: proxytest.FreeAddress(t),
		tls: &tls.Config{
			Certificates: []tls.Certificate{files.Certificate}, ServerName: "127.0.0.1",
			RootCAs: files.Authorities, ClientCAs: files.Authorities,
			ClientAuth: tls.RequireAndVerifyClientCert, NextProtos: []string{"h2"},
		},
	}
}

func (m *machine) String() string { return m.name }

// powerOff ends the proxy and the process, if they run.
func (m *machine) powerOff() {
	if m.process != nil {
		m.proxy.Close()
		m.process.Kill()
		m.process, m.proxy = nil, nil
	}
}
