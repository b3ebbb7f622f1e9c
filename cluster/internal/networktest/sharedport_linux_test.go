package networktest

import (
	"fmt"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/networktest/service"
)

// A stage is a deployment on the way from plain remoting to a shared port, as "From plain remoting"
// in docs/grains/cluster.md describes it.
type stage struct {
	name                   string
	sharesPort, isInsecure bool
}

var (
	ownPort   = stage{"a port of its own", false, true}
	bothKinds = stage{"a shared port for plain text and TLS", true, true}
	onlyTLS   = stage{"a shared port with TLS", true, false}
)

// A rollout is a cluster whose members have TLS, and whose processes are at different stages.
type rollout struct{ *site }

// newRollout begins with a port of its own for remoting.
func newRollout(t *testing.T) rollout {
	r := rollout{newSite(t, service.Grains, hostCount, 30*time.Millisecond)}
	r.settings.SecuresLinks, r.settings.SendsNoPings = true, true
	r.enter(ownPort)
	return r
}

// enter sets the stage of the processes that start from now on.
func (r rollout) enter(next stage) {
	r.settings.SharesPort, r.settings.InsecureRemoting = next.sharesPort, next.isInsecure
}

// awaitCalls waits until each process has had successful calls, and its earlier calls have ended.
func (r rollout) awaitCalls() {
	for _, p := range r.current {
		r.await(fmt.Sprint("calls at host ", p.host+1), func() bool {
			return p.report.Load().Successes > 0
		})
	}
	time.Sleep(2 * time.Second) // shards and replicas move meanwhile
	r.awaitCallsBefore(time.Now())
}

func (r rollout) begin() {
	for k := range r.current {
		r.start(k)
	}
	r.awaitCalls()
}

// deploy restarts the processes on some hosts, one at a time. No call may fail.
func (r rollout) deploy(next stage, hosts ...int) {
	r.enter(next)
	before := r.tally()
	for _, k := range hosts {
		r.current[k].Stop()
		r.network.Hosts[k].Down()
		delete(r.executables, k)
		r.start(k)
		r.awaitCalls()
	}
	after := r.tally()
	r.t.Logf("%s: %d calls succeeded", next.name, after.successes-before.successes)
	if failures := after.failures - before.failures; failures > 0 {
		r.t.Fatalf("%s: got %d failed calls, want none: %s", next.name, failures, after.lastFailure)
	}
}

func TestAClusterMovesFromPlainRemotingToASharedPort(t *testing.T) {
	t.Parallel()
	r := newRollout(t)
	r.begin()
	r.deploy(bothKinds, 0, client, 1, 2)
	r.deploy(onlyTLS, 2, client, 1, 0)
}

// The upgrade may also be the move to the shared port, as it is for two processes here.
func TestAClusterWithTLSIsUpgradedFromTheLastRelease(t *testing.T) {
	if !*every {
		t.Skip("runs only with -every")
	}
	old, r := buildLastRelease(t), newRollout(t)
	for k := range hostCount {
		r.executables[k] = old
	}
	r.begin()
	r.deploy(ownPort, 0, 1)
	r.deploy(bothKinds, 2, 0, client, 1)
	r.deploy(onlyTLS, 0, 1, 2, client)
}
