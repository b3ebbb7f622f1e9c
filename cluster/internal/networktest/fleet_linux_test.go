package networktest

import (
	"encoding/json"
	"flag"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/networktest/service"
	"example.com/raftactor/internal/harness/hosttest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/remote/certs"
)

const patience = 2 * time.Minute

const insecureRemoting = "RAFTACTOR_INSECURE_REMOTING=true"

// childSettings are those of a process. The main function for the last release has the same fields.
type childSettings struct {
	service.Settings
	NameServer string
}

func TestMain(m *testing.M) {
	if s, isChild := proctest.Settings[childSettings](); isChild {
		hosttest.UseNameServer(s.NameServer, 0)
		service.Run(s.Settings)
		return
	}
	if flag.Parse(); !*every && !*withHAProxy {
		_ = flag.Set("test.parallel", "4") // the tests mostly wait
	}
	m.Run()
}

// A fleet has a process on each host of a network.
type fleet struct {
	t       *testing.T
	network *hosttest.Network
	// settings are those of all processes, except for Index and Dir.
	settings service.Settings
	dir      string
	// executables has the file that a host runs instead of this release.
	executables map[int]string
	// adapt, if it is set, changes the settings of a process, and returns its further variables.
	adapt func(s *service.Settings) (variables []string)
	// proxies is nil unless HAProxy accepts the connections, in place of the network.
	proxies *proxies
	// current has the latest process of each host, and all also the earlier ones.
	current, all []*process
}

type process struct {
	*proctest.Process
	host    int
	started time.Time
	report  atomic.Pointer[service.Report]
}

func newFleet(t *testing.T, program service.Program, hosts int, roundTrip time.Duration) *fleet {
	f := &fleet{
		t: t, network: hosttest.NewNetwork(t, hosts, roundTrip), dir: t.TempDir(),
		settings:    service.Settings{Program: program, IsPatient: !*every},
		executables: map[int]string{}, current: make([]*process, hosts),
	}
	for _, h := range f.network.Hosts {
		f.settings.Remoting = append(f.settings.Remoting, service.Port(h.NewPort()))
		f.settings.Links = append(f.settings.Links, service.Port(h.NewPort()))
	}
	return f
}

func (f *fleet) useTLS() {
	authority, err := certs.NewAuthority()
	check(f.t, err)
	var names []string
	for _, h := range f.network.Hosts {
		names = append(names, h.Name)
	}
	f.settings.CertDir = f.t.TempDir()
	check(f.t, authority.WriteFiles(f.settings.CertDir, "host", "raft://test/host", names...))
}

// startAll returns when the processes serve, and have finished their first connections.
func (f *fleet) startAll() {
	for k := range f.current {
		f.start(k)
	}
	f.awaitCalm()
}

func (f *fleet) start(k int) {
	s, host := f.settings, f.network.Hosts[k]
	s.Index, s.Dir = k, fmt.Sprint(f.dir, "/", k)
	var variables []string
	if f.proxies == nil {
		host.Up()
	} else {
		s.LinkTLS = f.proxies.certificate(k)
		variables = []string{insecureRemoting} // as in a service mesh
	}
	if f.adapt != nil {
		variables = f.adapt(&s)
	}
	p := &process{host: k, started: time.Now()}
	p.report.Store(new(service.Report))
	cmd := proctest.Child(f.t, childSettings{s, host.NameServer()})
	cmd.Env = append(cmd.Environ(), variables...)
	if other := f.executables[k]; other != "" {
		cmd.Path = other
	}
	cmd.Stdout = proctest.Lines(func(line string) {
		if report := new(service.Report); json.Unmarshal([]byte(line), report) == nil {
			p.report.Store(report)
		}
	})
	p.Process = proctest.Start(f.t, host.Name, cmd)
	f.current[k], f.all = p, append(f.all, p)
}

// peer returns the counts of a process for a host.
func (f *fleet) peer(p *process, host int) service.Peer {
	return p.report.Load().Peers[f.settings.Remoting[host].Advertised]
}

// awaitServed waits until each process has had a successful call, and each other process has echoed
// a ping that was sent after a time.
func (f *fleet) awaitServed(since time.Time) {
	f.t.Helper()
	for _, p := range f.current {
		f.await(fmt.Sprint("a call at host ", p.host+1), func() bool {
			return p.report.Load().Successes > 0
		})
		for k := range f.current {
			f.await(fmt.Sprintf("an echo of host %d at host %d", k+1, p.host+1), func() bool {
				return k == p.host || f.peer(p, k).LastEchoed.After(since)
			})
		}
	}
}

// awaitCalm waits until all processes serve, all earlier calls have ended, and remoting has had
// time for late reconnects. Its writers retry every two seconds.
func (f *fleet) awaitCalm() {
	f.t.Helper()
	f.awaitServed(time.Now())
	time.Sleep(2500 * time.Millisecond)
	now := time.Now()
	f.awaitServed(now)
	for _, p := range f.current {
		f.await("the calls' end", func() bool { return p.report.Load().OldestCall.After(now) })
	}
}

func (f *fleet) await(want string, isDone func() bool) {
	f.t.Helper()
	for began := time.Now(); !isDone(); time.Sleep(20 * time.Millisecond) {
		if time.Since(began) > patience {
			f.t.Fatalf("timed out, want %s", want)
		}
	}
}

// A tally sums the reports of all processes that have run.
type tally struct {
	successes, failures int
	lastFailure         string
	// connects counts the connections in both directions, for each pair of hosts.
	connects map[[2]int]int
}

func (f *fleet) tally() tally {
	sum := tally{connects: map[[2]int]int{}}
	for _, p := range f.all {
		report := p.report.Load()
		sum.successes += report.Successes
		sum.failures += report.Failures
		if report.Failures > 0 {
			sum.lastFailure = fmt.Sprintf("host %d: %s", p.host+1, report.LastFailure)
		}
		for k := range f.current {
			sum.connects[[2]int{min(k, p.host), max(k, p.host)}] += f.peer(p, k).Connects
		}
	}
	return sum
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
