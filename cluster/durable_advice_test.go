package raftcluster

import (
	"testing"

	"github.com/asynkron/protoactor-go/cluster"
)

// Each test of this file follows a remedy that the status gives. Other remedies are followed in the
// tests of their subjects.

func TestStartingTheProcessesWithTheCopiesBringsThePartitionsBack(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.fill()
		e.growTo(6)
		e.stopInTurn(e.machines...) // the copies move to the last three
		e.start(e.machines[:3]...)
		e.running()[0].awaitProblem(e.T, "start the processes that have their copies")
		e.start(e.machines[3:]...)
		e.awaitHealth()
		e.expectFilled()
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
