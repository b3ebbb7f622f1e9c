package raftcluster

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/replaytest"
	"example.com/raftactor/internal/harness/sampletest"
)

var seed = flag.Uint64("seed", replaytest.Seed(), "the only seed of the random test")

// Processes stop, crash, lose their directories and return in any order. The estate checks the
// leases meanwhile. In the end, all processes run, and at most the advised restart is needed.
func TestProcessesComeAndGoInAnyOrder(t *testing.T) {
	for round := range sampletest.Rounds(t, 40) {
		s := cmp.Or(*seed, uint64(round+1))
		t.Run(fmt.Sprint("seed=", s), func(t *testing.T) {
			simulate(t, 3, func(e *estate) {
				random := rand.New(rand.NewPCG(s, 0))
				e.growTo(4 + random.IntN(4))
				for range 12 {
					e.disturb(random)
					time.Sleep(time.Duration(random.ExpFloat64() * float64(3*time.Second)))
				}
				for _, m := range e.machines {
					if m.node == nil {
						e.start(m)
					}
				}
				time.Sleep(30 * time.Second)
				founders := e.machines[:3]
				if slices.ContainsFunc(founders, func(m *machine) bool {
					return m.node.hasProblem("shut the founders down")
				}) {
					e.Log("following the advice")
					e.stopInTurn(founders...)
					e.start(founders...)
				}
				e.settle()
				e.awaitHealth()
				e.machines[0].node.token(e.T, "g")
			})
		})
		if *seed != 0 {
			return
		}
	}
}

// disturb starts or ends some machines: one, the founders, the others, or all.
func (e *estate) disturb(random *rand.Rand) {
	one := random.IntN(len(e.machines))
	chosen := slices.Clone([][]*machine{
		e.machines[one : one+1], e.machines[one : one+1], e.machines[:3], e.machines[3:], e.machines,
	}[random.IntN(5)])
	random.Shuffle(len(chosen), func(i, j int) { chosen[i], chosen[j] = chosen[j], chosen[i] })
	action := []string{"start", "start", "start", "stop", "stop in turn", "crash"}[random.IntN(6)]
	chosen = slices.DeleteFunc(chosen, func(m *machine) bool {
		return (m.node == nil) != (action == "start")
	})
	loses := action != "start" && random.IntN(3) == 0
	var names []string
	for _, m := range chosen {
		names = append(names, m.Address)
	}
	e.Log(time.Now().Format("04:05.000"), action, names, "loses directories:", loses)
	map[string]func(...*machine){
		"start": e.start, "stop": e.stop, "stop in turn": e.stopInTurn, "crash": e.crash,
	}[action](chosen...)
	if loses {
		e.wipe(chosen...)
	}
}
