package dispatch

import (
	"time"

	"example.com/raftactor/node"
)

// Each batch costs all members a frame, a write and several turns, however few commands it has. So
// a leader holds new commands back by one rule: a batch leaves when it has reached its target size.
// [batcher.target] computes that size:
//
//   - While the leader's disk writes an uncommitted batch, the target is half of the open commands.
//     The followers' disks write that batch, too, so the commands would mostly have to wait anyway.
//     At worst they lose the time of one write.
//   - Callers that await their results (a closed loop) would then split into sets that take turns,
//     and each command would take the time of two batches or more. So the leader lingers: until a
//     deadline, the target is the number of all callers, who then share one batch. With 64 callers,
//     that raises the throughput by a third or more (bench, W3).
//   - Otherwise there is no target, and commands leave at once.
//
// The leader cannot see whether its callers await their results. So it measures its rate without
// lingering, and then begins a trial. The trial ends as soon as more commands arrive than the
// callers explain, or when the batches are slower than the measured rate.

const (
	// batchMin is the least target. Fewer commands are not worth a batch of their own during a
	// write, and fewer callers are not worth a trial.
	batchMin = 8
	// callersMax is the largest target of a trial. More callers are faster in several batches,
	// whose work overlaps.
	callersMax = 256
	// quickWriteMax is the longest write for which commands wait. A slower disk may be the only
	// slow one, and the followers would then commit without it.
	quickWriteMax = 2 * time.Millisecond
	// routeTimeMax limits the time of a round without its writes. On a longer route, lingering
	// gains little, and each trial delays commands by a round trip.
	routeTimeMax = 3 * time.Millisecond
	// lingerMax limits the time for which a command waits for other callers.
	lingerMax = 50 * time.Millisecond

	// A batch that misses its deadline costs a credit, any other earns one, and a trial ends below
	// zero. The first batch waits out its deadline, so a new trial survives one more miss, and
	// a long trial survives four in a row.
	creditsFirst, creditsMax = 2, 4
	// trialBatchesMax ends a trial, because the measured rate ages. The next sample takes
	// sampleRounds rounds, so the leader lingers for 512 of 520.
	trialBatchesMax = 512
	// backoffMax limits the samples between two trials that fail. They have 128 * sampleRounds =
	// 1,024 rounds, and such a trial delays about two, so it affects two rounds in a thousand.
	backoffMax = 128
)

// A batcher decides how many commands a leader's next batch waits for. It reads no clock. The zero
// value is ready for use.
type batcher struct {
	// meter measures the rate between two trials.
	meter rateMeter
	// backoff is the number of samples to skip before the next trial, and skipped counts them.
	backoff, skipped int
	// trial is zero while the leader does not linger.
	trial trial
}

// A trial is a series of batches that each wait for all callers. Its times are those of stats.Now.
type trial struct {
	// callers is the estimate from the previous batch, and peak the largest number of open commands
	// since then, which becomes the next estimate.
	callers, peak int
	// last is the end of the log when the wait for the next batch began.
	last node.Index
	// deadline is the time at which the next batch leaves with any size.
	deadline time.Duration
	// spacing is the time between two commands without lingering.
	spacing          time.Duration
	batches, credits int
}

// holds reports whether new commands have to wait for the next batch.
func (b *batcher) holds(p pipeline) bool { return p.held < b.target(p) }

// target returns the number of commands that the next batch waits for.
func (b *batcher) target(p pipeline) int {
	switch t := &b.trial; {
	case !b.isLingering() && p.isWritingQuickly:
		return max(batchMin, p.open()/2) // half, so that two batches overlap
	case b.isLingering() && p.now < t.deadline && t.explains(p):
		return max(t.callers, t.peak, p.open())
	}
	return 0
}

func (b *batcher) isLingering() bool { return b.trial.callers > 0 }

// endTurn records the pipeline after the proposals of a turn. writeTime is the time of the leader's
// latest write.
func (b *batcher) endTurn(p pipeline, writeTime time.Duration) {
	t := &b.trial
	switch {
	case !b.isLingering():
		b.measure(p, writeTime)
	case !t.explains(p):
		b.reset()
	case p.held > 0 || p.last == t.last: // no batch has left
		t.peak = max(t.peak, p.open())
	default:
		t.recordBatch(p)
		if t.credits < 0 || t.callers < batchMin || t.batches == trialBatchesMax {
			b.reset()
		}
	}
}

// measure adds a turn to the sample, and begins a trial after a sample that promises a gain.
func (b *batcher) measure(p pipeline, writeTime time.Duration) {
	s, isComplete := b.meter.add(p)
	// A round has up to two writes: the one in progress at a follower, and its own.
	routeTime := s.roundTime - 2*min(writeTime, quickWriteMax)
	if !isComplete || s.peak < batchMin || s.peak > callersMax || routeTime > routeTimeMax {
		return
	}
	b.skipped++
	if b.skipped > b.backoff {
		// The first batch counts the callers, so it waits for as many as there may be. The sample
		// has missed those that were on their way back, for which the deadline allows half again.
		b.trial = trial{callers: callersMax, spacing: s.spacing, credits: creditsFirst}
		b.trial.await(p, s.peak+s.peak/2)
	}
}

// reset ends the trial, if there is one, and begins a new sample.
func (b *batcher) reset() {
	switch {
	case !b.isLingering():
	case b.trial.batches > sampleRounds: // it has outlasted a sample, so the next one may pay, too
		b.backoff, b.skipped = 0, 0
	default: // 1, 5, 21 and 85 samples, so that the fifth failure reaches the limit
		b.backoff, b.skipped = min(4*b.backoff+1, backoffMax), 0
	}
	b.trial, b.meter = trial{}, rateMeter{}
}

// explains reports whether the open commands can all be from callers that await their results. It
// tolerates an eighth more than the estimate, which is one more caller at batchMin.
func (t *trial) explains(p pipeline) bool {
	return p.open() <= min(t.callers+t.callers/8, callersMax)
}

// recordBatch records a batch that has just left, and begins the wait for the next one.
func (t *trial) recordBatch(p pipeline) {
	if p.now < t.deadline {
		t.credits = min(t.credits+1, creditsMax)
	} else {
		t.credits--
	}
	t.batches++
	t.callers, t.peak = max(t.peak, p.open()), p.open()
	t.await(p, t.callers)
}

// await begins a wait, for as long as so many commands would take without lingering.
func (t *trial) await(p pipeline, commands int) {
	t.last, t.deadline = p.last, p.now+min(time.Duration(commands)*t.spacing, lingerMax)
}
