package actortest

import (
	"flag"
	"math/rand/v2"
	"slices"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/node"
)

// A Chaos runs a fixture at random: which actor has a turn, and which messages are lost, repeated
// or late. rng draws everything.
type Chaos struct {
	*Fixture
	Rng *rand.Rand
	// How likely it is, in thousandths, that a delivery is lost, that it is made again some time,
	// and that it is not that of the oldest envelope.
	Lose, Repeat, Reorder int
	// Late are the ways, from and to, on which everything waits.
	Late map[[2]node.ID]bool
	// Lost, Repeated and Overtaken count envelopes, and ForwardsLost the requests in them.
	Lost, Repeated, Overtaken, ForwardsLost int
}

// NewChaos returns the chaos of a fixture. Equal seeds give equal choices.
func NewChaos(f *Fixture, seed uint64) *Chaos {
	f.Seed = seed
	return &Chaos{Fixture: f, Rng: rand.New(rand.NewPCG(seed, 42)), Late: map[[2]node.ID]bool{}}
}

// Chance is true that many times in a thousand.
func (c *Chaos) Chance(thousandths int) bool { return c.Rng.IntN(1000) < thousandths }

// Pick draws one of the values.
func Pick[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

// Turn runs one turn of an actor that is not held, or delivers a message. It reports whether there
// was one.
func (c *Chaos) Turn() bool {
	var free []int
	for k, pid := range c.Scheduler.Runnable() {
		if !c.Held[pid.Id] {
			free = append(free, k)
		}
	}
	if len(free) == 0 {
		return c.DeliverOne()
	}
	c.Scheduler.Step(free[c.Rng.IntN(len(free))])
	return true
}

// DeliverOne delivers, loses or repeats a message in the network, if there is one that is not late.
func (c *Chaos) DeliverOne() bool {
	queue := c.Network.queue
	k := slices.IndexFunc(queue, c.isDue)
	if k < 0 {
		return false
	}
	if c.Chance(c.Reorder) {
		if other := c.Rng.IntN(len(queue)); c.isDue(queue[other]) && other > k {
			c.Overtaken++
			k = other
		}
	}
	e := queue[k]
	if c.Chance(c.Repeat) {
		c.Repeated++
	} else {
		c.Network.queue = append(queue[:k:k], queue[k+1:]...)
	}
	if c.Chance(c.Lose) {
		c.Lost++
		c.ForwardsLost += len(e.Forwards)
		if c.Rng.IntN(2) == 0 {
			c.Network.Lose(e)
		}
		return true
	}
	if c.Network.cut[[2]node.ID{e.From, e.To}] {
		c.ForwardsLost += len(e.Forwards)
	}
	c.Network.Arrive(e)
	return true
}

func (c *Chaos) isDue(e *node.PeerEnvelope) bool { return !c.Late[[2]node.ID{e.From, e.To}] }

// LikelyLeader is the last that was announced, or otherwise.
func (c *Chaos) LikelyLeader(otherwise node.ID) node.ID {
	for _, published := range slices.Backward(c.Events) {
		if e, ok := published.(*event.LeaderChanged); ok && e.Leader != 0 {
			return e.Leader
		}
	}
	return otherwise
}

// SeedFlag is the flag -seed, which replays a failed random test.
var SeedFlag = flag.Uint64("seed", 0,
	"run only the schedule with this seed, in TestRandomSchedules or TestHistoriesAreLinearizable")
