package raftcluster

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/internal/harness/simtest"
)

// Each test of this file follows a remedy that the status gives. Other remedies are followed in the
// tests of their subjects.

func TestStartingTheProcessesWithTheCopiesBringsThePartitionsBack(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.fill()
		e.growTo(6)
		e.stopInTurn(e.machines...) // the copies move to the last three
		e.start(e.machines[:3]...)
		e.running()[0].awaitProblem(e.T, "start the processes that have their replicas")
		e.start(e.machines[3:]...)
		e.awaitHealth()
		e.expectFilled()
	})
}

func TestRestoringABackupBringsLostPartitionsBack(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		s := newSite(t, w, sitePrograms["durable grains"])
		backup, first := filepath.Join(t.TempDir(), "monday"), s.machines[0]
		_, err := s.ctl("backup", "--all", backup, "--insecure", "--at", addressesOf(s.machines))
		s.must(err)
		s.growTo(6)
		s.stopInTurn(s.machines...) // the copies move to the last three, which are lost
		s.machines = s.machines[:3]
		s.boot(s.machines...)
		first.node.awaitProblem(t, "only if those are lost, restore a backup")
		s.kill(s.machines...)
		s.wipe(first)
		s.ctlOnDisk(first, "restore", "--all", backup)
		s.growFromFirst()
		s.awaitHealth()
		s.write("last note")
	})
}

func TestDividingTheWorkAmongMoreGrainsEndsABacklog(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		const messages = 20
		n := e.running()[0]
		e.call("ann", strings.Repeat("tell slow sleep 5s;", messages))
		time.Sleep(time.Minute)
		n.awaitProblem(e.T, "send fewer, or divide the work among more grains")
		e.awaitHealth()
		for k := range messages {
			e.call("ann", fmt.Sprintf("tell %d sleep 5s;", k))
		}
		time.Sleep(10 * time.Second)
		if got := e.partitions()[0].Waiting; got != 0 {
			e.Errorf("%d messages wait, want none", got)
		}
	})
}

func TestStartingAMemberWithTheKindGivesItsShardsAnOwner(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		m := e.machines[2]
		m.kinds = []*cluster.Kind{cluster.NewKind("rare", newKind(nil).Props)}
		e.restart(m)
		e.awaitHealth()
		e.crash(m)
		e.running()[0].awaitProblem(e.T, `kind "rare" have no owner: start a member with this kind`)
		e.start(m)
		e.awaitHealth()
	})
}

func TestGivingEachProcessItsOwnAddressEndsTheProblem(t *testing.T) {
	simulate(t, 2, func(e *estate) { // with a third one, the twin would notice that it is cut off
		first, m := e.machines[0].node, e.machines[1]
		e.stop(m)
		m.Restart()
		twin := configureIn(e.T, m.System, m.options, cluster.WithKinds(newKind(nil)))
		twin.attachSimulated(e.T)
		m.System.ProcessRegistry.Address = first.ActorSystem.Address()
		if err := twin.provider.start(twin.Cluster, true); err != nil {
			e.Fatal(err)
		}
		e.setNode(m, twin)
		first.awaitProblem(e.T, "several processes have the address")
		e.restart(m)
		e.awaitHealth()
	})
}

func TestRaisingTheLimitOnMemoryLetsGrainsGrowAgain(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		m := e.machines[0]
		e.fillRoom(m)
		m.node.awaitProblem(e.T, "raise that limit")
		m.memoryLimit *= 4
		e.restart(m)
		e.awaitHealth()
		e.call("ann", "grow 100000")
	})
}

func TestAddingProcessesLetsGrainsGrowAgain(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		full := e.machines[0]
		e.fillRoom(full)
		full.node.awaitProblem(e.T, "add processes")
		e.growTo(6)
		e.awaitHealth()
		e.call("ann", "grow 100000")
	})
}

func TestGivingAllMembersTheSameKindsEndsTheProblem(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		both := release{
			[]string{"account", "counter"}, []*cluster.Kind{e.account.kind(), counters(Keep)},
		}
		e.deploy(both, e.machines[0])
		e.running()[0].awaitProblem(e.T, "has the durable kinds")
		e.deploy(both, e.machines[1:]...)
		e.awaitHealth()
	})
}
