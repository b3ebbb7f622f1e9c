package networktest

import (
	"flag"
	"fmt"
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
	p.checkCalls("a rolling restart", tally{}, false)
	p.expectNoWarning()
}

// restartSidecars kills and starts each sidecar. If a busy machine makes an outage outlast
// remoting's first retry, calls may fail.
func (p *proxies) restartSidecars() {
	const retryWait = 2 * time.Second
	p.startAll()
	for k := range p.sidecars {
		before, killed := p.tally(), time.Now()
		p.sidecars[k].Kill()
		time.Sleep(200 * time.Millisecond)
		p.startSidecar(k)
		outage := time.Since(killed)
		p.awaitCalm()
		event := fmt.Sprintf("an outage of %.1f s", outage.Seconds())
		p.checkCalls(event, before, outage > retryWait)
	}
}

// checkCalls checks the calls that have ended since an earlier tally.
func (p *proxies) checkCalls(event string, before tally, mayFail bool) {
	after := p.tally()
	failures := after.failures - before.failures
	calls := failures + after.successes - before.successes
	p.t.Logf("%s: %d of %d calls failed", event, failures, calls)
	if failures > 0 && !mayFail {
		p.t.Errorf("got %d failed calls, want none: %s", failures, after.lastFailure)
	}
}

var (
	warning = regexp.MustCompile(` level=(WARN|ERROR) `)
	// Proto.Actor's remoting and gossip log these records whenever a process stops or starts.
	ofProtoActor = regexp.MustCompile(` msg="(Endpoint|sendGossipForMember|Got gossip)`)
)

func (p *proxies) expectNoWarning() {
	for _, process := range p.all {
		for record := range strings.Lines(process.Log.String()) {
			if warning.MatchString(record) && !ofProtoActor.MatchString(record) {
				p.t.Errorf("host %d has logged %s", process.host+1, record)
			}
		}
	}
}
