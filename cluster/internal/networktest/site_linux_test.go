package networktest

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/networktest/service"
	"example.com/raftactor/internal/harness/hosttest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/waittest"
)

const patience = 2 * time.Minute

var poller = waittest.Poller{Timeout: patience}

func TestMain(m *testing.M) {
	if s, isChild := proctest.Settings[service.Settings](); isChild {
		hosttest.UseNameServer(s.NameServer, 0)
		service.Run(s)
		return
	}
	if flag.Parse(); !*every && !*withHAProxy {
		_ = flag.Set("test.parallel", "4") // the tests mostly wait
	}
	m.Run()
}

// A site has a process on each host of a network.
type site struct {
	*proctest.Fleet
	t       *testing.T
	network *hosttest.Network
	// settings are those of the next process, except for its wiring.
	settings service.Settings
	// executables has the file that a host runs instead of this release.
	executables map[int]string
	// hasSidecars: HAProxy accepts the connections, in place of the network.
	hasSidecars bool
	// current has the latest process of each host, and all also the earlier ones.
	current, all []*process
}

type process struct {
	*proctest.Process
	host    int
	started time.Time
	report  atomic.Pointer[service.Report]
}

// newSite has members on the first hosts of its network, and a client on the next one.
func newSite(t *testing.T, program service.Program, hosts int, roundTrip time.Duration) *site {
	network := hosttest.NewNetwork(t, hosts, roundTrip)
	fleet := proctest.NewFleet(t, min(hosts, service.MemberCount), network.Attach, proctest.WithTLS)
	settings := service.Settings{
		Program: program, Contacts: proctest.Addresses(fleet.Hosts), IsPatient: !*every,
	}
	if hosts > client {
		fleet.AddClient()
	}
	for _, h := range fleet.Hosts {
		settings.Peers = append(settings.Peers, h.Remoting)
	}
	return &site{
		Fleet: fleet, t: t, network: network, settings: settings,
		executables: map[int]string{}, current: make([]*process, len(fleet.Hosts)),
	}
}

// startAll returns when the processes serve, and have finished their first connections.
func (s *site) startAll() {
	for k := range s.current {
		s.start(k)
	}
	s.awaitCalm()
}

func (s *site) start(k int) {
	settings, h := s.settings, s.Hosts[k]
	settings.Wiring = h.Wiring
	if !s.hasSidecars {
		s.network.Hosts[k].Up()
	}
	p := &process{host: k, started: time.Now()}
	p.report.Store(new(service.Report))
	cmd := proctest.Child(s.t, settings)
	cmd.Path = cmp.Or(s.executables[k], cmd.Path)
	cmd.Stdout = proctest.Lines(func(line string) {
		if report := new(service.Report); json.Unmarshal([]byte(line), report) == nil {
			p.report.Store(report)
		}
	})
	h.Start(cmd)
	p.Process = h.Process
	s.current[k], s.all = p, append(s.all, p)
}

// peer returns the counts of a process for a host.
func (s *site) peer(p *process, host int) service.Peer {
	return p.report.Load().Peers[s.Hosts[host].Remoting]
}

// awaitServed waits until each process has had a successful call, and each other process has echoed
// a ping that was sent after a time.
func (s *site) awaitServed(since time.Time) {
	s.t.Helper()
	for _, p := range s.current {
		s.await(fmt.Sprint("a call at host ", p.host+1), func() bool {
			return p.report.Load().Successes > 0
		})
		for k := range s.current {
			s.await(fmt.Sprintf("an echo of host %d at host %d", k+1, p.host+1), func() bool {
				return k == p.host || s.peer(p, k).LastEchoed.After(since)
			})
		}
	}
}

// awaitCalm waits until all processes serve, all earlier calls have ended, and remoting has had
// time for late reconnects. Its writers retry every two seconds.
func (s *site) awaitCalm() {
	s.t.Helper()
	s.awaitServed(time.Now())
	time.Sleep(2500 * time.Millisecond)
	now := time.Now()
	s.awaitServed(now)
	s.awaitCallsBefore(now)
}

// awaitCallsBefore waits until the calls that have begun before a time have ended.
func (s *site) awaitCallsBefore(moment time.Time) {
	s.t.Helper()
	for _, p := range s.current {
		s.await("the calls' end", func() bool { return p.report.Load().OldestCall.After(moment) })
	}
}

func (s *site) await(want string, isDone func() bool) {
	s.t.Helper()
	poller.Until(s.t, want, isDone)
}

// A tally sums the reports of all processes that have run.
type tally struct {
	successes, failures int
	lastFailure         string
	// connects counts the connections in both directions, for each pair of hosts.
	connects map[[2]int]int
}

func (s *site) tally() tally {
	sum := tally{connects: map[[2]int]int{}}
	for _, p := range s.all {
		report := p.report.Load()
		sum.successes += report.Successes
		sum.failures += report.Failures
		if report.Failures > 0 {
			sum.lastFailure = fmt.Sprintf("host %d: %s", p.host+1, report.LastFailure)
		}
		for k := range s.current {
			sum.connects[[2]int{min(k, p.host), max(k, p.host)}] += s.peer(p, k).Connects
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
