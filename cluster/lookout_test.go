package raftcluster

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"example.com/raftactor/internal/sampletest"
)

func TestEmptyFoundersJoinTheClusterThatRuns(t *testing.T) {
	for name, c := range map[string]struct {
		founders int
		grow     func(*estate)
	}{
		"Join names all founders": {3, func(e *estate) { e.growTo(6) }},
		"a lone founder":          {1, func(e *estate) { e.growTo(4) }},
		"Join names a process that has gone": {3, func(e *estate) {
			first := e.grow(e.machines[2])
			e.grow(e.grow(e.grow(first)))
			e.stop(first)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, c.founders, func(e *estate) {
				c.grow(e)
				founders, before := e.machines[:c.founders], e.settle()
				e.stopInTurn(founders...)
				time.Sleep(10 * time.Second)
				leases := e.leases()
				e.wipe(founders...)
				e.start(founders...)
				if after := e.settle(); after != before {
					e.Errorf("got the group %x, want %x", after, before)
				}
				if slices.ContainsFunc(leases, func(l *lease) bool { return !l.isValid() }) {
					e.Error("a process has lost its lease")
				}
			})
		})
	}
}

func (e *estate) leases() (leases []*lease) {
	for _, n := range e.running() {
		leases = append(leases, n.provider.host.newestLease())
	}
	return leases
}

func TestFoundersStartAgainAfterAnOrderlyStopOfAll(t *testing.T) {
	// The machines of an inner list stop at the same time.
	for _, order := range [][][]int{
		{{0}, {1}, {2}, {3}, {4}},
		{{4}, {3}, {2}, {1}, {0}},
		{{0}, {1}, {2}, {3}, {4}, {5}},
		{{0}, {1}, {3}, {4}, {2}},
		{{0, 1}, {2, 3, 4}},
		{{0, 1, 2, 3, 4, 5}},
	} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			simulate(t, 3, func(e *estate) {
				e.growTo(len(slices.Concat(order...)))
				before := e.machines[0].node.token(e.T, "g")
				for _, together := range order {
					var machines []*machine
					for _, i := range together {
						machines = append(machines, e.machines[i])
					}
					e.stop(machines...)
				}
				e.start(e.machines[:3]...)
				group, err := e.machines[0].node.provider.Group(e.Context())
				founded := e.settle()
				if after := e.machines[0].node.token(e.T, "g"); after <= before {
					e.Errorf("got the token %d after %d", after, before)
				}
				select {
				case <-group.Done():
					e.Error("the group for the admin page has ended")
				default:
				}
				if status, _ := group.Status(e.Context()); err != nil || status.GetGroupId() != founded {
					e.Errorf("got %v and %v for the admin page, want the group %x", status, err, founded)
				}

				e.start(e.machines[3:]...) // they may be a majority of the former group
				if grown := e.settle(); grown != founded {
					e.Errorf("got the group %x, want %x", grown, founded)
				}
				e.awaitHealth()
			})
		})
	}
}

// withoutVotes grows a cluster to eight, and restarts the founders, so that they are learners.
func withoutVotes(e *estate) (founders, others []*machine) {
	e.growTo(8)
	for _, m := range e.machines[:3] {
		e.stop(m)
		time.Sleep(time.Second)
		e.start(m)
		e.settle()
	}
	return e.machines[:3], e.machines[3:]
}

func TestFoundersThatCrashOrAreCutOffFoundNothing(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		founders, others := withoutVotes(e)
		before := e.settle()
		for _, founder := range founders {
			for _, other := range others {
				founder.Cut(other.Process)
			}
		}
		time.Sleep(20 * time.Second)
		e.crash(founders...)
		e.start(founders...)
		time.Sleep(20 * time.Second)
		founders[0].node.awaitProblem(e.T, "shut the founders down and start them again")
		founders[0].node.awaitProblem(e.T, others[4].Address) // in NO_LEADER
		for _, founder := range founders {
			founder.Heal()
		}
		if after := e.settle(); after != before {
			e.Errorf("got the group %x, want %x", after, before)
		}

		e.crash(others...)
		founders[0].node.awaitProblem(e.T, "shut the founders down and start them again")
		e.stopInTurn(founders...)
		e.start(founders...)
		e.settle()
	})
}

func TestAVoterThatWasCutOffVotesAgain(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		last := e.grow(e.machines...)
		last.node.awaitMembers(e.T, 4)
		last.Silence()
		e.machines[0].node.awaitMembers(e.T, 3)
		last.Heal()
		e.machines[0].node.awaitMembers(e.T, 4)
		e.settle()
	})
}

func TestTwoClustersThatMeetReportItAndBecomeOne(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.growTo(6)
		founders, others := e.machines[:3], e.machines[3:]
		e.stopInTurn(founders...)
		for _, founder := range founders {
			for _, other := range others {
				founder.Cut(other.Process)
			}
		}
		e.setSplit(true)
		e.wipe(founders...)
		e.start(founders...)
		settle(e.T, founders[0].node, founders[1].node, founders[2].node)
		// The older cluster now gives the higher tokens.
		e.stop(others[0])
		e.start(others[0])
		settle(e.T, others[0].node, others[1].node, others[2].node)
		var fences []Token
		for i := range 30 {
			fences = append(fences, others[0].node.token(e.T, fmt.Sprint(i)))
		}

		for _, founder := range founders {
			founder.Heal()
		}
		time.Sleep(time.Second)
		e.setSplit(false)
		others[0].node.awaitProblem(e.T, "another cluster of this name runs at "+founders[0].Address)
		founders[0].node.awaitProblem(e.T, "GROUP_CONFLICT")
		e.settle()
		e.awaitHealth()
		for i, fence := range fences {
			if token := founders[0].node.token(e.T, fmt.Sprint(i)); token <= fence {
				e.Errorf("grain %d: got the token %d after %d", i, token, fence)
			}
		}
	})
}

func TestAFounderOnAnOldCopyGivesWay(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		first, old := e.machines[0], e.TempDir()
		e.stopInTurn(e.machines...)
		if err := os.CopyFS(old, os.DirFS(first.options.Raft.Dir)); err != nil {
			e.Fatal(err)
		}
		e.wipe(e.machines...)
		e.start(e.machines...)
		before := e.settle()
		e.stop(first)
		first.options.Raft.Dir = old
		e.start(first)
		if after := e.settle(); after != before {
			e.Errorf("got the group %x, want %x", after, before)
		}
	})
}

func TestAClientFollowsANewFounding(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		client := configure(e.T, e.machines[0].options)
		client.startSimulated(e.T, false)
		before := client.token(e.T, "g")
		e.stopInTurn(e.machines...)
		e.wipe(e.machines...)
		e.start(e.machines...)
		if after := client.token(e.T, "g"); after <= before {
			e.Errorf("got the token %d after %d", after, before)
		}
	})
}

var seed = flag.Uint64("seed", 0, "the only seed of the random test")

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
				if founders := e.machines[:3]; founders[0].node.hasProblem("shut the founders down") ||
					founders[1].node.hasProblem("shut the founders down") ||
					founders[2].node.hasProblem("shut the founders down") {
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
