package networktest

import (
	"flag"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/networktest/service"
)

var withHAProxy = flag.Bool("haproxy", false, "run the tests behind HAProxy, which must be on PATH")

// downtime is longer than HAProxy's default retries, and than a handshake of the link.
const downtime = 4 * time.Second

func TestBehindHAProxy(t *testing.T) {
	if _, err := exec.LookPath("haproxy"); err != nil || !*withHAProxy {
		t.Skip("runs only with -haproxy, and with haproxy on PATH")
	}
	t.Run("ordinary names", expectOrdinaryNames)
	for name, play := range map[string]func(*proxies){
		"a rolling restart": (*proxies).restartMembers,
		"a rolling restart with the default retries": func(p *proxies) {
			p.manual.sidecar = replace(p.t, p.manual.sidecar, "retries 0", "")
			p.restartMembers()
		},
		"restarts of the sidecars": (*proxies).restartSidecars,
		"a client behind a balancer": func(p *proxies) {
			p.startBalancer()
			p.restartMembers()
		},
		"the loss of the balancer": (*proxies).loseBalancer,
		"a client that reaches only the balancer": func(p *proxies) {
			p.hidesMembers = true
			p.startBalancer()
			p.restartMembers()
		},
	} {
		for _, program := range []service.Program{service.Value, service.Grains} {
			t.Run(name+"/"+string(program), func(t *testing.T) {
				t.Parallel()
				play(newProxies(t, program))
			})
		}
	}
}

// restartMembers restarts each member. The client must be served while the member is down.
func (p *proxies) restartMembers() {
	p.startAll()
	for k := range service.MemberCount {
		p.current[k].Stop()
		stopped := time.Now()
		time.Sleep(downtime)
		p.await("the client's calls without a member", func() bool {
			return p.current[client].report.Load().OldestCall.After(stopped.Add(downtime / 2))
		})
		p.start(k)
		p.awaitCalm()
	}
	p.expectNoRecord(complaint, ofProtoActor)
}

// restartSidecars kills and starts each sidecar. That loses the messages in flight, and a request
// to an ordinary grain is never repeated. All other calls must succeed.
func (p *proxies) restartSidecars() {
	p.startAll()
	for k := range p.sidecars {
		p.sidecars[k].Kill()
		time.Sleep(200 * time.Millisecond)
		p.startSidecar(k)
		p.awaitCalm()
	}
	p.expectNoRecord(failedCall, lostRequest)
}

// loseBalancer kills the balancer for good, so that the client has to use the voters.
func (p *proxies) loseBalancer() {
	balancer := p.startBalancer()
	p.startAll()
	balancer.Kill()
	p.awaitCalm()
	p.expectNoRecord(complaint, ofBalancer)
}

var (
	failedCall  = regexp.MustCompile(`a call has failed`)
	lostRequest = regexp.MustCompile(`of kind "ordinary": the request may have run`)
	// A complaint is a failed call, a warning or an error.
	complaint = regexp.MustCompile(`a call has failed| level=(WARN|ERROR) `)
	// Proto.Actor's remoting and gossip log these records whenever a process stops or starts.
	ofProtoActor = regexp.MustCompile(` msg="(Endpoint|sendGossipForMember|Got gossip)`)
	// A client warns if the balancer stays away for half a minute, as on a busy machine.
	ofBalancer = regexp.MustCompile(ofProtoActor.String() + `|unreachable.* address=host5`)
)

// expectNoRecord checks the logs of all processes that have run.
func (p *proxies) expectNoRecord(unwanted, except *regexp.Regexp) {
	sum := p.tally()
	p.t.Logf("%d of %d calls failed", sum.failures, sum.failures+sum.successes)
	for _, process := range p.all {
		for record := range strings.Lines(process.Log.String()) {
			if unwanted.MatchString(record) && !except.MatchString(record) {
				p.t.Errorf("host %d has logged %s", process.host+1, record)
			}
		}
	}
}
