package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/raftactortest"
)

// kitJobVariable makes this program run a test instead of rows. Its value is a key of kitJobs and a
// number of commands. The kit needs a testing.T, which only the main function of a test provides.
const kitJobVariable = "WIDE_KIT_JOB"

// kitJobs are whole tests. Explore makes as many calls as its seed takes.
var kitJobs = map[string]func(t *testing.T, commands int){
	"OpenLocal": func(_ *testing.T, commands int) {
		system := silentSystem()
		values, err := raftactor.OpenLocal(system, groupName, 3, raftactor.Options{}, takeOrder)
		proposeOrders(must(values, err)[0], commands)
	},
	"Run": func(t *testing.T, commands int) {
		raftactortest.Run(t, 3, openShop, func(_ *testing.T, f *raftactortest.Fleet[shopValue]) {
			proposeOrders(f.Leader(groupName).App(), commands)
		})
	},
	"Explore": func(t *testing.T, _ int) {
		work := func(ctx context.Context, v shopValue, _ *rand.Rand) error {
			_, err := v.Propose(ctx, smallOrder)
			return err
		}
		raftactortest.Explore(t, 1, func(*testing.T) raftactortest.Scenario[shopValue] {
			return raftactortest.Scenario[shopValue]{Program: openShop, Work: work}
		})
	},
}

// testKit has whole tests, each in a process of its own, beside the same test without the kit. In
// the rows of Check, an operation is a command that adds a record to the state.
func testKit(t *table) {
	addTest := func(name, baseline, job string, commands int) {
		t.addJob("kit/"+name, "kit/"+baseline, 1, func() {
			child := exec.Command(must(os.Executable()))
			child.Env = append(os.Environ(),
				fmt.Sprint(kitJobVariable, "=", job, " ", t.size(commands, 2)))
			execute(child)
		})
	}
	addTest("OpenLocal-1", "OpenLocal-1", "OpenLocal", 1)
	addTest("Run-1", "OpenLocal-1", "Run", 1)
	addTest("Explore-1-seed", "Run-1", "Explore", 0)
	addTest("OpenLocal-2000", "OpenLocal-2000", "OpenLocal", 2000)
	addTest("Run-2000", "OpenLocal-2000", "Run", 2000)

	for _, count := range []int{20, 80, 320, 1280} {
		var fills []fill
		for k := range t.size(count, 2) {
			fills = append(fills, fill{k, k + 1})
		}
		t.addJob(fmt.Sprint("kit/Check-", count), "kit/Check-20", count, func() {
			check(raftactortest.Check(raftactor.Options{}, records.fillGoMap, fills...))
		})
	}
}

// runKitJob runs the test that kitJobVariable describes, and exits.
func runKitJob(job string) {
	var name string
	var commands int
	must(fmt.Sscan(job, &name, &commands))
	os.Stdout = os.Stderr // where the parent looks for the reason of a failure
	test := testing.InternalTest{Name: "Test", F: func(t *testing.T) { kitJobs[name](t, commands) }}
	matchAll := func(_, _ string) (bool, error) { return true, nil }
	testing.Main(matchAll, []testing.InternalTest{test}, nil, nil)
}

type shopValue = *raftactor.Value[shop, order, int]

func openShop(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (shopValue, error) {
	return raftactor.Open(s, groupName, o, takeOrder)
}

func proposeOrders(v shopValue, count int) {
	for range count {
		must(v.Propose(background, smallOrder))
	}
}
