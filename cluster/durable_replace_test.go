package raftcluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

func TestARollingReplacementKeepsAllData(t *testing.T) {
	for name, c := range map[string]struct {
		founders, processes int
		kills, startsFirst  bool
	}{
		"start, then stop":      {founders: 3, processes: 3, startsFirst: true},
		"start, then kill":      {founders: 3, processes: 3, startsFirst: true, kills: true},
		"stop, then start":      {founders: 3, processes: 3},
		"kill, then start":      {founders: 3, processes: 3, kills: true},
		"five processes":        {founders: 3, processes: 5, kills: true},
		"one founder, of three": {founders: 1, processes: 3, kills: true},
		"two processes":         {founders: 1, processes: 2},
		"one process":           {founders: 1, processes: 1, startsFirst: true},
	} {
		t.Run(name, func(t *testing.T) {
			simulateWith(t, c.founders, durableOptions, func(e *estate) {
				e.fill()
				for len(e.machines) < c.processes {
					e.awaitReady(e.add(e.up()...))
				}
				end := e.stop
				if c.kills {
					end = e.crash
				}
				for _, old := range e.up() {
					e.replace(old, end, c.startsFirst)
				}
				e.expectFilled()
			})
		})
	}
}

func TestTheLossOfAReplacementCostsNoMajority(t *testing.T) {
	for _, life := range []time.Duration{time.Second, 3 * time.Second, 30 * time.Second} {
		t.Run(life.String(), func(t *testing.T) {
			simulateNewDurable(t, func(e *estate) {
				e.fill()
				e.crash(e.machines[2])
				replacement := e.add(e.up()...)
				time.Sleep(life)
				e.crash(replacement)
				time.Sleep(time.Minute)
				e.expectFilled()
			})
		})
	}
}

// Kubernetes starts the next process while the last one still stops.
func TestANewProcessDoesNotCountOnOneThatStops(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		e.fill()
		old := e.leaderOf("slow")
		e.call("slow", "after 0s r sleep 8s")
		var stopping sync.WaitGroup
		defer stopping.Wait()
		contacts := slices.DeleteFunc(e.up(), func(m *machine) bool { return m == old })
		stopping.Go(old.node.shutdown)
		e.setNode(old, nil)
		e.awaitReady(e.add(contacts...))
		for k, p := range e.partitions() {
			if slices.Contains(p.Copies, old.Address) {
				e.Errorf("partition %d still has a copy in the process that stops", k)
			}
		}
	})
}

func TestAllOldProcessesCanStopTogetherBesideThreeNewOnes(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.fill()
		old := e.up()
		for range old {
			m := e.add(old...)
			e.awaitReady(m)
			m.Disk.SetSyncTime(150 * time.Millisecond)
		}
		e.stop(old...)
		e.expectFilled()
	})
}

// Each move takes longer than DrainTimeout here, as one of a large partition does.
func TestAProcessThatStopsWaitsForSlowMovesIfAMajorityIsAtStake(t *testing.T) {
	simulateWith(t, 3, onePartition, func(e *estate) {
		e.fill()
		for k := range 5 {
			e.call(fmt.Sprint("large", k), "grow 200000")
		}
		old := e.up()
		for range old {
			e.awaitReady(e.add(old...))
		}
		for _, m := range e.machines[3:] {
			m.SetLink(simtest.Link{BytesPerSecond: 100 << 10})
		}
		e.stop(old...)
		e.expectFilled()
	})
}

// A process that has just been killed still runs according to the catalog, as this one does.
func TestANewProcessAsksTheCopiesThemselves(t *testing.T) {
	simulateOnePartition(t, func(e *estate) {
		e.fill()
		status, err := e.machines[0].node.provider.group().Status(e.Context())
		if err != nil {
			e.Fatal(err)
		}
		leader := e.machines[status.Leader-1]
		m, silent := e.add(leader), e.besides(leader)
		m.Cut(silent.Process)
		time.Sleep(10 * time.Second)
		err = adminGroup{m.node.provider}.Health(e.Context())
		if err == nil ||
			!strings.Contains(err.Error(), "waits for the replica at "+silent.Address) {
			e.Errorf("got %v, want a wait for %s", err, silent.Address)
		}
		m.Heal()
		e.awaitReady(m)
	})
}

func TestOneOfTwoProcessesLeavesAlsoDuringSlowCalls(t *testing.T) {
	simulateWith(t, 1, onePartition, func(e *estate) {
		e.fill()
		e.growTo(2)
		e.awaitCopies(1, 1)
		time.Sleep(spreadTime)
		leader := e.leaderOf("ann")
		caller := e.besides(leader).node
		var calls sync.WaitGroup
		defer calls.Wait()
		for k := range 12 {
			calls.Go(func() {
				time.Sleep(time.Duration(k) * time.Second)
				_, _ = caller.call(fmt.Sprint("slow", k), "add 1; sleep 7s")
			})
		}
		time.Sleep(1500 * time.Millisecond)
		e.stop(leader)
		e.expectFilled()
	})
}

func TestAStopBesideALostProcessKeepsAllMajorities(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.fill()
		e.growTo(4)
		e.awaitCopies(3, 3, 3, 3)
		e.awaitReady(e.machines[3])
		e.crash(e.machines[0])
		time.Sleep(spreadTime)
		for _, m := range e.up() {
			e.stop(m)
			e.expectFilled()
			e.start(m)
			e.awaitReady(m)
		}
	})
}

func TestAClusterWithoutItsFoundersIsHealthyAndStartsAgain(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.fill()
		for _, old := range e.up() {
			e.replace(old, e.stop, true)
		}
		heirs := e.up()
		for _, end := range []func(...*machine){e.crash, e.stopInTurn, e.stop} {
			e.awaitHealth()
			end(heirs...)
			e.start(heirs...)
			e.settle()
			e.expectFilled()
		}
	})
}

func TestANewProcessThatRestartsStillWaitsForAllCopies(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.fill()
		e.crash(e.machines[0])
		m := e.add(e.up()...)
		waittest.Retry(e.T, func() error {
			if !slices.Contains(e.partitions()[0].Copies, m.Address) {
				return fmt.Errorf("got %+v", e.partitions())
			}
			return nil
		})
		e.crash(m)
		e.start(m)
		e.awaitReady(m)
		e.crash(e.machines[1])
		e.expectFilled()
	})
}

func TestARestartedProcessIsReadyBesideOneThatIsAway(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.awaitReady(e.machines[0])
		e.crash(e.machines...)
		e.start(e.machines[:2]...)
		e.awaitReady(e.machines[0])
	})
}

func TestADeploymentThatAddsTheFirstDurableKindGoesOn(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		for _, m := range e.machines {
			e.stop(m)
			m.options.Durable, m.options.Partitions = durableOptions.Durable, 2
			e.start(m)
			e.awaitReady(m)
		}
		e.call("ann", "add 1")
	})
}

func TestFewerThanThreeCopiesAreAProblemInEveryProcess(t *testing.T) {
	const want = "the partitions [0 1 2 3] have fewer than three replicas"
	simulateWith(t, 1, durableOptions, func(e *estate) {
		e.awaitHealth() // one process alone is meant to have one copy
		e.growTo(2)
		e.awaitCopies(4, 4)
		for _, n := range append(e.running(), e.client()) {
			n.awaitProblem(e.T, want)
		}
		e.growTo(3)
		e.awaitCopies(4, 4, 4)
		if e.machines[0].node.hasProblem(want) {
			e.Error("the problem has outlasted its cause")
		}
	})
}

func TestACopyThatDoesNotWorkIsAProblemInEveryProcess(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		sick := e.besides(e.leaderOf("ann"))
		sick.Disk.SetSyncTime(simtest.Forever)
		e.call("ann", "add 1")
		e.client().awaitProblem(e.T, sick.Address+" runs, but has replicas")
		sick.Disk.Heal()
		e.awaitHealth()
	})
}

func TestDurableGrainsRunAndMoveOnStoresInMemory(t *testing.T) {
	simulate(t, 1, func(e *estate) {
		inMemory := func(m *machine, id uint64) *machine {
			m.options.Durable, m.options.Partitions = durableOptions.Durable, 2
			o := &m.options.Raft
			o.ID, o.Dir, o.Store = id, "", raft.NewMemoryStore()
			return m
		}
		founder := e.machines[0]
		e.stop(founder)
		e.start(inMemory(founder, 1))
		e.fill()
		e.stop(founder)
		e.start(founder) // the store outlasts its actor system
		e.expectFilled()
		for id := range uint64(3) {
			m := inMemory(e.newMachine(e.world.Process()), 10+id)
			m.options.Raft.Join = founder.Address
			e.mu.Lock()
			e.machines = append(e.machines, m)
			e.mu.Unlock()
			e.start(m)
			e.awaitReady(m)
		}
		e.stop(founder)
		e.expectFilled()
		e.awaitHealth()
		if copies := strings.Join(e.partitions()[0].Copies, ","); copies != addressesOf(e.up()) {
			e.Errorf("got the copies %s, want %s", copies, addressesOf(e.up()))
		}
	})
}

func TestARepairedProcessIsReadyOnlyWithAllItsReplicas(t *testing.T) {
	for name, afterStart := range map[string]func(*estate, *machine){
		// Its emptied replicas could rejoin before it has a lease.
		"at once": func(*estate, *machine) {},
		"after a kill during its refill": func(e *estate, m *machine) {
			time.Sleep(2 * time.Second)
			e.crash(m)
			time.Sleep(5 * time.Second)
			e.start(m)
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := durableOptions
			o.Partitions = 8
			simulateWith(t, 3, o, func(e *estate) {
				e.awaitHealth()
				e.growAccounts(60)
				m := e.machines[2]
				e.corruptLog(m)
				e.ctlAt(m, "wal", "repair", "--yes")
				m.SetLink(simtest.Link{Delay: time.Millisecond, BytesPerSecond: 1_000_000})
				e.start(m)
				afterStart(e, m)
				e.awaitReady(m)
				for k, p := range e.partitions() {
					if len(p.Copies) < 3 {
						e.Fatalf("the process is ready, but partition %d is %+v", k, p)
					}
				}
			})
		})
	}
}
