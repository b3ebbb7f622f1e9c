package raftcluster

import (
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/internal/harness/sampletest"
)

const orphanProblem = `stored grains of the kind "account"`

var onlyCounters = release{[]string{"counter"}, []*cluster.Kind{counters(Keep[int])}}

func TestStoredGrainsOfAKindThatNoProcessHasAreAProblemUntilTheyAreDeleted(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateOperator(t, func(o operator) {
		o.call("ann", "add 1")
		o.call("bob", "after 1000h r add 1") // only a reminder
		o.deploy(onlyCounters, o.machines...)
		n := o.machines[0].node
		for _, identity := range []string{"ann", "bob"} {
			time.Sleep(spreadTime)
			n.awaitProblem(o.T, orphanProblem)
			o.expect(0, identity, "list", "account")
			o.expect(0, "deleted", "delete", "account", identity, "--yes")
		}
		o.awaitHealth()
	})
}

func TestAKindThatReturnsFindsItsGrainsAndEndsTheProblem(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateWith(t, 3, onePartition, func(e *estate) {
		e.fill()
		e.deploy(onlyCounters, e.machines...)
		e.client().awaitProblem(e.T, orphanProblem)
		e.deploy(release{durable: onePartition.Durable}, e.machines...)
		e.awaitHealth()
		e.expectFilled()
	})
}

func TestNoStepOfADeploymentReportsStoredGrainsWithoutAKind(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateWith(t, 3, onePartition, func(e *estate) {
		e.call("ann", "add 1")
		client := e.client()
		stop := e.repeatUntilStop(50*time.Millisecond, func() {
			problems := client.provider.router.Current().Copies.Problems(3)
			if got := strings.Join(problems, "\n"); strings.Contains(got, "stored grains") {
				e.Errorf("got the problems %q", got)
			}
		})
		defer stop()
		both := []*cluster.Kind{e.account.kind(), counters(Keep[int])}
		for _, m := range e.machines {
			e.deploy(release{[]string{"account", "counter"}, both}, m)
			if _, err := m.node.count("early", "x"); err != nil {
				e.Log(err) // an older leader lacks the kind
			}
		}
		e.call("ann", "delete")
		e.deploy(onlyCounters, e.machines...)
		e.awaitHealth()
	})
}
