package raftcluster

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/internal/raftctl"
)

// expectStatus runs "raftctl status" at the first machine.
func (o operator) expectStatus(wantCode int, want string, flags ...string) {
	o.Helper()
	var out bytes.Buffer
	line := []string{"status", "--at", o.machines[0].Address, "--tls", o.certificate}
	code := raftctl.Run(o.world.System, append(line, flags...), &out, &out)
	if code != wantCode || !strings.Contains(out.String(), want) {
		o.Errorf("%q: got %d and %q, want %d and %q", flags, code, &out, wantCode, want)
	}
}

func TestRaftctlFailsWhileAProcessCannotServeGrains(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateOperator(t, func(o operator) {
		first, hidden := o.running()[0], o.running()[2]
		group := "--group=" + first.Config.Name
		hidden.isUnreachable.Store(true)
		want := "process at " + hidden.ActorSystem.Address() + ": check the host"
		hidden.awaitProblem(o.T, "remoting does not reach this process")
		time.Sleep(10 * time.Second)
		o.expectStatus(1, want, group)
		o.expectStatus(1, `"kind":"GRAINS_UNAVAILABLE"`, group, "--json")
		o.expectStatus(1, want, group, "--wait", "--timeout=3s")
		o.expectStatus(1, want, "--all")
		o.expectStatus(1, want, "--all", "--wait", "--timeout=3s")
		if problems := hidden.provider.Status(o.Context()).Problems; len(problems) != 1 {
			o.Errorf("got the problems %q, want one", problems)
		}

		g, err := first.provider.Group(o.Context())
		if err != nil {
			o.Fatal(err)
		}
		page := httptest.NewRecorder()
		admin.Handler(admin.Options{}, g).ServeHTTP(page,
			httptest.NewRequestWithContext(o.Context(), http.MethodGet, "/status", nil))
		if got := page.Body.String(); !strings.Contains(got, "grains are unavailable") {
			o.Errorf("got the page %q, want the problem", got)
		}

		hidden.isUnreachable.Store(false)
		o.expectStatus(0, "all members answer", "--all", "--wait", "--timeout=20s")
	})
}

func TestAFailingMessageIsANoteThatStopsNoDeployment(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateOperator(t, func(o operator) {
		o.call("ann", "after 1s r panic")
		time.Sleep(10 * time.Second)
		o.expectStatus(0, "note: the message", "--all", "--wait", "--timeout=3s")
	})
}

func TestRaftctlWaitsForGrainsInARollingRestartAndInScaling(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateOperator(t, func(o operator) {
		await := func() { o.expectStatus(0, "groups work", "--all", "--wait", "--timeout=1m") }
		for _, m := range o.machines {
			o.stop(m)
			o.start(m)
			await()
			if !m.node.provider.isReady() {
				o.Errorf("the wait has ended before %s has a lease", m.Address)
			}
		}
		added := o.grow(o.machines[0])
		await()
		o.stop(added)
		await()
	})
}

func TestRaftctlFailsForAProcessWithDifferentPartitions(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateOperator(t, func(o operator) {
		o.template.Partitions++
		o.add(o.machines[0])
		time.Sleep(10 * time.Second)
		o.expectStatus(1, "so it gets no replicas: correct its options.", "--all")
	})
}

// restartHidden restarts a machine with an address at which remoting does not reach it.
func (e *estate) restartHidden(m *machine, end func(...*machine)) {
	end(m)
	e.start(m)
	m.node.isUnreachable.Store(true)
}

func TestRaftctlFailsForARestartedLeaderThatRemotingDoesNotReach(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateOperator(t, func(o operator) {
		hidden := o.machines[2]
		o.restartHidden(hidden, o.stop)
		waittest.Retry(o.T, func() error {
			return o.machines[0].node.provider.group().TransferLeadership(o.Context(), 3)
		})
		o.expectStatus(1, "GRAINS_UNAVAILABLE", "--all", "--wait", "--timeout=20s")
		if hidden.node.provider.activator.NewestLease() != nil {
			o.Error("the process has had a lease")
		}
	})
}

func TestRaftctlIgnoresOnlyTheGrainsOfTheProcessThatIsAboutToRestart(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateOperator(t, func(o operator) {
		hidden := o.machines[2]
		o.restartHidden(hidden, o.stop)
		hidden.node.awaitProblem(o.T, "remoting does not reach this process")
		own, other := "--restarting="+hidden.Address, "--restarting="+o.machines[1].Address
		o.expectStatus(0, "groups work", "--all", "--wait", "--timeout=20s", own)
		o.expectStatus(0, "group works", "--group="+hidden.node.Config.Name, own)
		o.expectStatus(1, "GRAINS_UNAVAILABLE", "--all", "--wait", "--timeout=3s", other)
		o.crash(hidden)
		o.expectStatus(1, "", "--all", "--wait", "--timeout=10s", own)
	})
}
