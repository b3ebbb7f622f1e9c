//go:build unix

package proctest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"example.com/raftactor/internal/platform/loopback"
	"example.com/raftactor/remote/certs"
)

// A Wiring is what a process needs to know about its host and its group. A test passes it on in the
// settings of a child.
type Wiring struct {
	// These have the meaning that they have in raftactor.Options. Only a founder has an ID, only a
	// member has a Dir, and a member that joins has Join in place of Founders.
	ID                   uint64
	Dir, Address, Listen string
	Founders, Join, TLS  string

	// Remoting and RemotingListen are like Address and Listen, for Proto.Actor's remoting.
	Remoting, RemotingListen string
	// NameServer is empty unless the host is in a network of package hosttest.
	NameServer string
}

// A Host runs one process at a time, and keeps its addresses and files across restarts.
type Host struct {
	Wiring
	// Process is the latest process, which may have ended. It is nil before the first start.
	*Process
	// Index counts the hosts that the fleet has had before this one.
	Index int
	Name  string

	fleet *Fleet
}

// A Fleet has the hosts of a group or a cluster. Only the goroutine of the test may change it.
type Fleet struct {
	// Hosts begin with the founders.
	Hosts []*Host
	// Founders lists them as raftactor.Options does.
	Founders string
	// Authority issues the certificates of the hosts.
	Authority *certs.Authority

	t         T
	equipment []func(*Host)
	certDir   string
	added     int
}

// NewFleet returns a fleet whose founders have not started. Each host has free addresses on
// loopback. The functions of equipment change each new host in turn, such as [WithTLS].
func NewFleet(t T, founders int, equipment ...func(*Host)) *Fleet {
	t.Helper()
	authority, err := certs.NewAuthority()
	check(t, err)
	f := &Fleet{Authority: authority, t: t, equipment: equipment, certDir: t.TempDir()}
	var list []string
	for k := range founders {
		h := f.add("member", Wiring{ID: uint64(k + 1), Dir: f.newDir()})
		list = append(list, fmt.Sprint(h.ID, "=", h.Address))
	}
	f.Founders = strings.Join(list, ",")
	for _, h := range f.Hosts {
		h.Founders = f.Founders
	}
	return f
}

// WithTLS is the equipment that gives each host a certificate.
func WithTLS(h *Host) { h.Certify() }

// AddMember adds the host of a member that joins the present members.
func (f *Fleet) AddMember() *Host {
	return f.add("member", Wiring{Dir: f.newDir(), Join: Addresses(f.Members())})
}

// AddClient adds a host without a directory.
func (f *Fleet) AddClient() *Host { return f.add("client", Wiring{Founders: f.Founders}) }

// Remove takes a host out of the fleet. Its process and its directory stay.
func (f *Fleet) Remove(h *Host) {
	f.Hosts = slices.DeleteFunc(slices.Clone(f.Hosts), func(other *Host) bool { return other == h })
}

// Members returns the hosts that have a directory.
func (f *Fleet) Members() []*Host {
	return slices.DeleteFunc(slices.Clone(f.Hosts), func(h *Host) bool { return h.Dir == "" })
}

// Running returns the hosts that have a process now.
func (f *Fleet) Running() []*Host {
	return slices.DeleteFunc(slices.Clone(f.Hosts), func(h *Host) bool {
		return h.Process == nil || h.HasEnded()
	})
}

// Addresses returns the addresses of some hosts, with commas.
func Addresses(hosts []*Host) string {
	var addresses []string
	for _, h := range hosts {
		addresses = append(addresses, h.Address)
	}
	return strings.Join(addresses, ",")
}

func (f *Fleet) add(role string, w Wiring) *Host {
	w.Address, w.Remoting = f.freeAddress(), f.freeAddress()
	h := &Host{Wiring: w, Index: f.added, Name: fmt.Sprint(role, f.added+1), fleet: f}
	f.Hosts = append(f.Hosts, h)
	f.added++
	for _, equip := range f.equipment {
		equip(h)
	}
	return h
}

func (f *Fleet) newDir() string { return filepath.Join(f.t.TempDir(), "data") }

func (f *Fleet) freeAddress() string {
	address, err := loopback.Address()
	check(f.t, err)
	return address
}

// Start starts the host's next process, as [Start] does.
func (h *Host) Start(cmd *exec.Cmd) {
	h.fleet.t.Helper()
	h.Process = Start(h.fleet.t, h.Name, cmd)
}

// Certify writes or renews the certificate of a member or a client, and sets TLS. The certificate
// has the name in Address, and the aliases.
func (h *Host) Certify(aliases ...string) {
	f, identity := h.fleet, "raft://test"
	if h.Dir != "" {
		identity += "/" + h.Name
	}
	name, _, err := net.SplitHostPort(h.Address)
	check(f.t, err)
	check(f.t, f.Authority.WriteFiles(f.certDir, h.Name, identity, append(aliases, name)...))
	h.TLS = filepath.Join(f.certDir, h.Name)
}

// Erase deletes the host's directory.
func (h *Host) Erase() {
	h.fleet.t.Helper()
	check(h.fleet.t, os.RemoveAll(h.Dir))
}

func (h *Host) String() string { return h.Name }

// TLSFiles returns the paths that TLS stands for.
func (w Wiring) TLSFiles() (certificate, key, ca string) {
	return w.TLS + ".crt", w.TLS + ".key", filepath.Join(filepath.Dir(w.TLS), "ca.crt")
}
