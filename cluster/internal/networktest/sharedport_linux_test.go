package networktest

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/networktest/service"
	"example.com/raftactor/remote/certs"
)

// A stage is a deployment on the way from plain remoting to a shared port, as "From plain remoting"
// in docs/grains/cluster.md describes it.
type stage struct {
	name                   string
	sharesPort, isInsecure bool
}

var (
	lastRelease = stage{name: "the last release"}
	ownPort     = stage{"a port of its own", false, true}
	bothKinds   = stage{"a shared port for plain text and TLS", true, true}
	onlyTLS     = stage{"a shared port with TLS", true, false}
)

// A rollout is a cluster whose members have TLS, and whose processes are at different stages.
type rollout struct {
	*fleet
	stages [hostCount]stage
}

func newRollout(t *testing.T, first stage) *rollout {
	r := &rollout{fleet: newFleet(t, service.Grains, hostCount, 30*time.Millisecond)}
	authority, err := certs.NewAuthority()
	check(t, err)
	dir := t.TempDir()
	for k, h := range r.network.Hosts {
		identity := "raft://test/" + h.Name
		if k == client {
			identity = "raft://test"
		}
		check(t, authority.WriteFiles(dir, h.Name, identity, h.Name))
		r.stages[k] = first
	}
	r.adapt = func(s *service.Settings) (variables []string) {
		s.LinkTLS = filepath.Join(dir, r.network.Hosts[s.Index].Name)
		s.SharesPort, s.SendsNoPings = r.stages[s.Index].sharesPort, true
		if r.stages[s.Index].isInsecure {
			variables = append(variables, insecureRemoting)
		}
		return variables
	}
	return r
}

// awaitCalls waits until each process has had successful calls, and its earlier calls have ended.
func (r *rollout) awaitCalls() {
	for _, p := range r.current {
		r.await(fmt.Sprint("calls at host ", p.host+1), func() bool {
			return p.report.Load().Successes > 0
		})
	}
	time.Sleep(2 * time.Second) // shards and replicas move meanwhile
	now := time.Now()
	for _, p := range r.current {
		r.await("the calls' end", func() bool { return p.report.Load().OldestCall.After(now) })
	}
}

func (r *rollout) begin() {
	for k := range r.current {
		r.start(k)
	}
	r.awaitCalls()
}

// deploy restarts the processes on some hosts, one at a time. No call may fail.
func (r *rollout) deploy(next stage, hosts ...int) {
	before := r.tally()
	for _, k := range hosts {
		r.current[k].Stop()
		r.network.Hosts[k].Down()
		delete(r.executables, k)
		r.stages[k] = next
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
	r := newRollout(t, ownPort)
	r.begin()
	r.deploy(bothKinds, 0, client, 1, 2)
	r.deploy(onlyTLS, 2, client, 1, 0)
}

// The processes may also skip the stage with a port of their own, as two of them do here.
func TestAClusterWithTLSIsUpgradedFromTheLastRelease(t *testing.T) {
	if !*every {
		t.Skip("runs only with -every")
	}
	old, r := buildLastRelease(t), newRollout(t, lastRelease)
	for k := range hostCount {
		r.executables[k] = old
	}
	r.begin()
	r.deploy(ownPort, 0, 1)
	r.deploy(bothKinds, 2, 0, client, 1)
	r.deploy(onlyTLS, 0, 1, 2, client)
}
