package networktest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"example.com/raftactor/cluster/internal/networktest/service"
	"example.com/raftactor/internal/harness/hosttest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/suites/proceduretest"
)

// A manual has the sections of the configuration in docs/operating/proxies.md.
type manual struct{ defaults, sidecar, balancer string }

func readManual(t *testing.T) manual {
	page, err := os.ReadFile(filepath.Join(proceduretest.Root(t), "docs/operating/proxies.md"))
	check(t, err)
	_, block, _ := strings.Cut(string(page), "```haproxy\n")
	block, _, _ = strings.Cut(block, "```")
	sections := strings.Split(block, "\n\n")
	if len(sections) != 3 {
		t.Fatalf("got the configuration %q, want three sections", block)
	}
	return manual{sections[0] + "\n", sections[1] + "\n", sections[2]}
}

// replace replaces each of some texts, which a section must contain, with the text that follows it.
func replace(t *testing.T, section string, pairs ...string) string {
	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(section, pairs[i]) {
			t.Fatalf("got the section %q, want %q in it", section, pairs[i])
		}
	}
	return strings.NewReplacer(pairs...).Replace(section)
}

// proxies are the HAProxy processes of a site: a sidecar on each host, and a balancer on a further
// host. The links use TLS, with certificates that also name the balancer.
type proxies struct {
	*site
	manual   manual
	balancer *hosttest.Host
	// hidesMembers closes the ports of the members' links to the client.
	hidesMembers bool
	sidecars     [hostCount]*proctest.Process
}

func newProxies(t *testing.T, program service.Program) *proxies {
	s := newSite(t, program, hostCount+1, 0)
	s.hasSidecars, s.settings.SecuresLinks = true, true
	s.settings.InsecureRemoting = true // as in a service mesh
	p := &proxies{site: s, manual: readManual(t), balancer: s.network.Hosts[hostCount]}
	for _, h := range s.Members() {
		h.Certify(p.balancer.Name)
	}
	return p
}

// startAll starts the sidecars, and then the processes.
func (p *proxies) startAll() {
	for k := range p.sidecars {
		p.startSidecar(k)
	}
	p.site.startAll()
}

func (p *proxies) startSidecar(k int) {
	host, config := p.network.Hosts[k], p.manual.defaults
	ports := map[string]string{"link": p.Hosts[k].Listen, "remoting": p.Hosts[k].RemotingListen}
	var last string
	for name, listen := range ports {
		var addresses []string
		for i, from := range p.network.Hosts {
			if i != client || name != "link" || !p.hidesMembers {
				addresses = append(addresses, host.AddressFrom(from, listen))
			}
		}
		last = addresses[len(addresses)-1]
		config += replace(p.t, p.manual.sidecar, "listen sidecar", "listen "+name,
			"bind :7001", "bind "+strings.Join(addresses, ","), "127.0.0.1:7101", listen)
	}
	p.sidecars[k] = runHAProxy(p.t, "the sidecar of "+host.Name, config, last)
}

// startBalancer starts the balancer, and makes it the only address that the client is given.
func (p *proxies) startBalancer() *proctest.Process {
	port := p.balancer.NewPort()
	address := p.balancer.AddressFrom(p.network.Hosts[client], port.Listen)
	pairs := []string{"bind :7001", "bind " + address}
	for k, h := range p.Members() {
		pairs = append(pairs, fmt.Sprintf("db%d:7001", k+1),
			p.network.Hosts[k].AddressFrom(p.balancer, h.Listen))
	}
	p.settings.Contacts, p.Hosts[client].Founders = port.Advertised, ""
	config := p.manual.defaults + replace(p.t, p.manual.balancer, pairs...)
	return runHAProxy(p.t, "the balancer", config, address)
}

// runHAProxy starts HAProxy, and waits until it listens at an address.
func runHAProxy(t *testing.T, name, config, address string) *proctest.Process {
	file := filepath.Join(t.TempDir(), "haproxy.cfg")
	check(t, os.WriteFile(file, []byte(config), 0o600))
	cmd := exec.Command("haproxy", "-db", "-n", "200", "-f", file)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	process := proctest.Start(t, name, cmd)
	poller.Until(t, "the port of "+name, func() bool {
		if process.HasEnded() {
			t.Fatalf("%s has ended", name)
		}
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	return process
}
