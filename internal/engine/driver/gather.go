package driver

import (
	"math"
	"time"
)

// Callers that await their results fall into crowds that take turns: one has its batch written
// while the others wait for the disk, so each command takes the time of two batches or more. If the
// leader waits until all of them have sent their next commands, they share one batch. With 64
// callers, that raises the throughput by a third or more (bench, W3).
//
// The leader cannot see whether its callers are of this kind. So it measures its rate without
// gathering, and then tries. A try ends as soon as commands arrive that have not waited for a
// result, or when the batches are slower than that rate. The pause before the next try grows after
// each one that has ended early.
const (
	// A leader tries with so many open commands. A larger crowd is faster in several batches, whose
	// work overlaps.
	crowdMin, crowdMax = 8, 256
	// routeTimeMax limits the part of a commit that two quick writes do not explain. On a longer
	// route, gathering gains little, and each try delays commands by a round trip.
	routeTimeMax = 3 * time.Millisecond
	// gatheringTimeMax limits the time for which a command waits for others.
	gatheringTimeMax = 50 * time.Millisecond
	// A late batch costs a credit, and a timely one earns one. The first batch is always late.
	creditsFirst, creditsMax = 2, 4
	// gatheredBatchesMax is the number of batches after which the leader measures again.
	gatheredBatchesMax = 512
	// pauseMax counts samples. A try delays the commands of about two rounds in a thousand then.
	pauseMax = 128
)

// A gatherer decides for how many commands a leader waits. The zero value is ready for use.
type gatherer struct {
	meter rateMeter
	// skipped counts the samples since the last try, and pause those before the next.
	skipped, pause int
	// crowd is zero while the leader does not gather.
	crowd crowd
}

// A crowd has the callers that share a batch. Its times are those of stats.Now.
type crowd struct {
	// size is the number of commands for the next batch, and peak the largest number of open
	// commands since the last one.
	size, peak int
	// deadline is the time at which the next batch leaves in any case.
	deadline time.Duration
	// spacing is the time between two commands without gathering.
	spacing          time.Duration
	batches, credits int
}

func (g *gatherer) isGathering() bool { return g.crowd.size > 0 }

// measure ends a turn without gathering, and may begin a try.
func (g *gatherer) measure(p pipeline, writeTime time.Duration) {
	s, isComplete := g.meter.add(p)
	routeTime := s.roundTime - 2*min(writeTime, collectingWriteMax)
	if !isComplete || s.peak < crowdMin || s.peak > crowdMax || routeTime > routeTimeMax {
		return
	}
	if g.skipped++; g.skipped > g.pause {
		// The first wait counts the callers. Some of them are always on their way back.
		g.crowd = crowd{size: math.MaxInt32, spacing: s.spacing, credits: creditsFirst}
		g.crowd.await(p.now, s.peak+s.peak/2)
	}
}

// await begins a wait, for as long as so many commands would take without gathering.
func (c *crowd) await(now time.Duration, commands int) {
	c.deadline = now + min(time.Duration(commands)*c.spacing, gatheringTimeMax)
}

// release reports whether the held commands leave now. Call it in each turn while gathering.
func (g *gatherer) release(p pipeline) bool {
	c := &g.crowd
	c.peak = max(c.peak, p.open())
	if c.peak-c.size > c.size/8 || c.peak > crowdMax {
		g.stop()
		return true
	}
	isTimely := p.now < c.deadline
	if p.held == 0 || isTimely && p.held < max(c.size, c.peak) {
		return false
	}
	if isTimely {
		c.credits = min(c.credits+1, creditsMax)
	} else {
		c.credits--
	}
	c.size, c.peak, c.batches = c.peak, p.open(), c.batches+1
	c.await(p.now, c.size)
	if c.credits < 0 || c.size < crowdMin || c.batches == gatheredBatchesMax {
		g.stop()
	}
	return true
}

// stop ends a try, if there is one, and begins a new sample.
func (g *gatherer) stop() {
	switch {
	case !g.isGathering():
	case g.crowd.batches > sampleRounds:
		g.pause, g.skipped = 0, 0
	default:
		g.pause, g.skipped = min(4*g.pause+1, pauseMax), 0
	}
	g.crowd, g.meter = crowd{}, rateMeter{}
}
