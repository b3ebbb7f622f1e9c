package raftcluster

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/internal/harness/sampletest"
)

// simulateHeirs runs a test after three new processes, the heirs, have replaced the founders, and
// have then crashed. The founders have empty directories.
func simulateHeirs(t *testing.T, test func(e *estate, founders, heirs []*machine)) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simulateWith(t, 3, onePartition, func(e *estate) {
		e.fill()
		founders := e.up()
		for _, old := range founders {
			e.awaitReady(e.add(e.machines...))
			e.stop(old)
			e.wipe(old)
		}
		heirs := e.up()
		e.awaitHealth()
		e.crash(heirs...)
		test(e, founders, heirs)
	})
}

// expectNoAnswer checks that a call is not delivered, with a text in its error.
func (e *estate) expectNoAnswer(caller *machine, within time.Duration, want string) {
	e.Helper()
	got, err := caller.node.call("7", "add 1", cluster.WithTimeout(within))
	if !errors.Is(err, ErrNotDelivered) || !strings.Contains(err.Error(), want) {
		e.Errorf("got %v and %v, want %v with %q", got, err, ErrNotDelivered, want)
	}
}

func TestEmptyFoundersBootstrapNoPartitionBesideAProcessWithData(t *testing.T) {
	simulateHeirs(t, func(e *estate, founders, heirs []*machine) {
		e.start(heirs[0])
		time.Sleep(5 * time.Second)
		e.start(founders...)
		e.expectNoAnswer(founders[0], 30*time.Second, heirs[0].Address)

		e.stop(heirs[0]) // the founders remember the data, even beyond ReplaceAfter
		e.expectNoAnswer(founders[0], defaultReplaceAfter+time.Minute, heirs[0].Address)

		e.start(heirs...)
		e.settle()
		e.expectFilled()
	})
}

func TestEmptyPartitionsStopServingWhenOneProcessWithDataStarts(t *testing.T) {
	simulateHeirs(t, func(e *estate, founders, heirs []*machine) {
		e.start(founders...)
		e.awaitHealth()
		e.start(heirs[0])
		founders[0].node.awaitProblem(e.T, "was bootstrapped twice")
		e.expectNoAnswer(founders[0], time.Second, heirs[0].Address)

		e.crash(founders...)
		e.wipe(founders...)
		e.start(e.machines[:3]...)
		e.start(heirs[1:]...)
		e.settle()
		e.expectFilled()
	})
}

func TestAClusterServesAgainWhenAProcessWithUnwantedDataStops(t *testing.T) {
	simulateHeirs(t, func(e *estate, founders, heirs []*machine) {
		e.start(founders...)
		e.call("ann", "add 1")
		e.start(heirs[0])
		founders[0].node.awaitProblem(e.T, "was bootstrapped twice")
		e.stop(heirs[0])
		e.expectAccount("ann", 1)
		e.awaitHealth()
	})
}

// The restore writes no note, and the replicas that prove the data move away.
func TestARestoredFounderWithoutReplicasBootstrapsNoPartition(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateWith(t, 1, onePartition, func(e *estate) {
		e.fill()
		founder, backup := e.machines[0], filepath.Join(e.TempDir(), "backup")
		if _, err := e.startBackup(backup)(); err != nil {
			e.Fatal(err)
		}
		e.crash(founder)
		e.wipe(founder)
		e.ctlAt(founder, "restore", "--all", backup)
		e.start(founder)
		e.growTo(4)
		e.awaitReady(e.machines[3])
		e.stopInTurn(e.machines...)
		e.start(founder)
		e.expectNoAnswer(founder, time.Minute, "show that they exist")
	})
}

// startNamed starts the program of a stopped machine with a different name of the cluster.
func (e *estate) startNamed(m *machine, name string) error {
	m.Restart()
	n := configureIn(e.T, m.System, m.options, cluster.WithKinds(e.account.kind()),
		func(c *cluster.Config) { c.Name = name })
	defer n.stop()
	n.attachSimulated(e.T)
	return n.provider.start(n.Cluster, true)
}

func TestADirectoryWithDurableGrainsRefusesADifferentClusterName(t *testing.T) {
	for name, processes := range map[string]int{"with replicas": 1, "whose replicas have moved": 4} {
		t.Run(name, func(t *testing.T) {
			simulateWith(t, 1, onePartition, func(e *estate) {
				e.fill()
				for len(e.machines) < processes {
					e.awaitReady(e.add(e.up()...))
				}
				founder := e.machines[0]
				e.stop(founder)
				const want = `the cluster "test"`
				for range 2 {
					err := e.startNamed(founder, "test-prod")
					if err == nil || !strings.Contains(err.Error(), want) {
						e.Errorf("got %v, want %q", err, want)
					}
				}
				e.start(founder)
				e.awaitReady(founder)
				e.expectFilled()
			})
		})
	}
}

func TestADirectoryWithoutDurableGrainsAcceptsADifferentClusterName(t *testing.T) {
	simulate(t, 1, func(e *estate) {
		m := e.machines[0]
		e.stop(m)
		m.options.Durable = onePartition.Durable
		if err := e.startNamed(m, "test-prod"); err != nil {
			e.Error(err)
		}
	})
}

// Release 0.11 has allowed a change of the name, so a directory may contain two clusters.
func TestADirectoryWithTheGrainsOfTwoClustersOpens(t *testing.T) {
	simulateWith(t, 1, onePartition, func(e *estate) {
		e.fill()
		m := e.machines[0]
		e.stop(m)
		m.Restart()
		storeGroup(e.T, m, "former.durable.0-of-1")
		e.start(m)
		e.expectFilled()
	})
}

func storeGroup(t *testing.T, m *machine, name string) {
	t.Helper()
	v, err := raftactor.Open(m.System, name, m.options.Raft, roster.Apply)
	if err == nil {
		err = v.Close(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
}
