package faulttest

import (
	"flag"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var (
	rounds = flag.Int("rounds", len(faults), "the number of faults")
	seed   = flag.Uint64("seed", 1, "the seed for the order of the faults, and their victims")
)

// A fault hits a member, and then lets the cluster recover.
type fault struct {
	name  string
	cause func(f *fleet, victim *member)
}

var faults = []fault{
	{"kill and restart", func(f *fleet, victim *member) {
		victim.Kill()
		f.start(victim)
	}},
	{"kill and replace", func(f *fleet, victim *member) {
		victim.Kill()
		f.drop(victim)
		f.join()
	}},
	{"pause", pause},
	{"partition", func(f *fleet, victim *member) {
		f.network.isolate(victim.Address)
		time.Sleep(2 * lease)
		f.awaitWrites()
		f.network.isolate("")
	}},
	{"pause of the majority", func(f *fleet, survivor *member) {
		others := slices.DeleteFunc(slices.Clone(f.members),
			func(m *member) bool { return m == survivor })
		for _, m := range others {
			m.Pause()
		}
		time.Sleep(lease * 3 / 2)
		for _, m := range others {
			m.Resume()
		}
	}},
	{"join", func(f *fleet, victim *member) {
		if len(f.members) == 5 {
			leave(f, victim)
		}
		f.join()
	}},
	{"leave", func(f *fleet, victim *member) {
		if leave(f, victim); len(f.members) < 3 {
			f.join()
		}
	}},
}

// pause lasts until all grains of the victim have successors.
func pause(f *fleet, victim *member) {
	victim.Pause()
	time.Sleep(lease)
	f.awaitWrites()
	victim.Resume()
}

func leave(f *fleet, victim *member) {
	f.check(victim.Input.Close())
	f.drop(victim)
}

func TestNoStaleCopyWritesAndNoTokenGoesBack(t *testing.T) {
	t.Parallel()
	t.Logf("to repeat the faults: -seed %d -rounds %d", *seed, *rounds)
	random, f := rand.New(rand.NewPCG(*seed, 0)), newFleet(t, true)
	var order []int
	for round := range *rounds {
		if round%len(faults) == 0 {
			order = random.Perm(len(faults))
		}
		next, began := faults[order[round%len(faults)]], time.Now()
		t.Logf("round %d: %s among %d members", round+1, next.name, len(f.members))
		next.cause(f, f.members[random.IntN(len(f.members))])
		f.settle()
		t.Logf("all grains work after %v", time.Since(began).Round(time.Millisecond))
	}
	violations, summary := f.database.check()
	t.Log(summary)
	for _, violation := range violations {
		t.Error(violation)
	}
}

// This shows that the test above can fail, and that a lease alone protects no data.
func TestStaleCopiesWriteWithoutTheFence(t *testing.T) {
	t.Parallel()
	f := newFleet(t, false)
	for round := 0; f.database.countStaleWrites() == 0; round++ {
		if round == 20 {
			t.Fatalf("no stale copy has written after %d pauses", round)
		}
		pause(f, f.members[round%len(f.members)])
		f.settle()
	}
	violations, summary := f.database.check()
	if t.Log(summary, violations); len(violations) == 0 {
		t.Error("the check has found no violation")
	}
}
