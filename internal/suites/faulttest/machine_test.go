//go:build unix

package faulttest

import (
	"crypto/tls"
	"net"
	"testing"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	raftremote "example.com/raftactor/remote"
)

// A machine is a host behind a proxy, which has its Address.
type machine struct {
	*proctest.Host
	tls *tls.Config

	// Owned by the goroutine of the test.

	// process and proxy are nil while the machine is stopped.
	process *process
	proxy   net.Listener
	// committedAtStart are commit indices that the groups had reached before the process started.
	committedAtStart []uint64
}

func newMachine(t *testing.T, h *proctest.Host) *machine {
	h.Listen = proxytest.FreeAddress(t)
	files, err := raftremote.LoadTLS(h.TLSFiles())
	must(t, err)
	return &machine{Host: h, tls: &tls.Config{
		Certificates: []tls.Certificate{files.Certificate}, ServerName: "127.0.0.1",
		RootCAs: files.Authorities, ClientCAs: files.Authorities,
		ClientAuth: tls.RequireAndVerifyClientCert, NextProtos: []string{"h2"},
	}}
}

// powerOff ends the proxy and the process, if they run.
func (m *machine) powerOff() {
	if m.process != nil {
		m.proxy.Close()
		m.process.Kill()
		m.process, m.proxy = nil, nil
	}
}
