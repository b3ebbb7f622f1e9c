package faulttest

import (
	"flag"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
)

var (
	rounds = flag.Int("rounds", len(faults), "the number of faults")
	seed   = flag.Uint64("seed", 1, "the seed for the order of the faults, and their victims")
)

// A fault hits a member, and then lets the cluster recover.
type fault struct {
	name  string
	cause func(t *trial, victim *proctest.Host)
}

var faults = []fault{
	{"kill and restart", func(t *trial, victim *proctest.Host) {
		victim.Kill()
		t.start(victim)
	}},
	{"kill and replace", func(t *trial, victim *proctest.Host) {
		victim.Kill()
		t.drop(victim)
		t.join()
	}},
	{"pause", pause},
	{"partition", func(t *trial, victim *proctest.Host) {
		t.network.isolate(victim)
		time.Sleep(2 * lease)
		t.awaitWrites()
		t.network.Heal()
	}},
	{"pause of the majority", func(t *trial, survivor *proctest.Host) {
		others := slices.DeleteFunc(slices.Clone(t.Hosts),
			func(h *proctest.Host) bool { return h == survivor })
		for _, h := range others {
			h.Pause()
		}
		time.Sleep(lease * 3 / 2)
		for _, h := range others {
			h.Resume()
		}
	}},
	{"join", func(t *trial, victim *proctest.Host) {
		if len(t.Hosts) == 5 {
			leave(t, victim)
		}
		t.join()
	}},
	{"leave", func(t *trial, victim *proctest.Host) {
		if leave(t, victim); len(t.Hosts) < 3 {
			t.join()
		}
	}},
}

// pause lasts until all grains of the victim have successors.
func pause(t *trial, victim *proctest.Host) {
	victim.Pause()
	time.Sleep(lease)
	t.awaitWrites()
	victim.Resume()
}

func leave(t *trial, victim *proctest.Host) {
	t.check(victim.Input.Close())
	t.drop(victim)
}

func TestNoStaleCopyWritesAndNoTokenGoesBack(test *testing.T) {
	test.Parallel()
	test.Logf("to repeat the faults: -seed %d -rounds %d", *seed, *rounds)
	random, t := rand.New(rand.NewPCG(*seed, 0)), newTrial(test, true)
	var order []int
	for round := range *rounds {
		if round%len(faults) == 0 {
			order = random.Perm(len(faults))
		}
		next, began := faults[order[round%len(faults)]], time.Now()
		t.Logf("round %d: %s among %d members", round+1, next.name, len(t.Hosts))
		next.cause(t, t.Hosts[random.IntN(len(t.Hosts))])
		t.settle()
		t.Logf("all grains work after %v", time.Since(began).Round(time.Millisecond))
	}
	violations, summary := t.database.check()
	t.Log(summary)
	for _, violation := range violations {
		t.Error(violation)
	}
}

// This shows that the test above can fail, and that a lease alone protects no data.
func TestStaleCopiesWriteWithoutTheFence(test *testing.T) {
	test.Parallel()
	t := newTrial(test, false)
	for round := 0; t.database.countStaleWrites() == 0; round++ {
		if round == 20 {
			t.Fatalf("no stale copy has written after %d pauses", round)
		}
		pause(t, t.Hosts[round%len(t.Hosts)])
		t.settle()
	}
	violations, summary := t.database.check()
	if t.Log(summary, violations); len(violations) == 0 {
		t.Error("the check has found no violation")
	}
}
