package dispatch

import (
	"time"

	"example.com/raftactor/node"
)

// Each batch costs every member a network frame, a disk write and several turns of the raft actor,
// however few commands the batch contains. So a leader holds new commands back until the batch has
// reached a target size. [batcher.target] computes that size:
//
//   - While the leader's disk writes an uncommitted batch, the target is half of the uncommitted
//     commands. The followers' disks write that batch, too, so new commands would mostly have to
//     wait anyway. At worst they lose the time of one write.
//   - Under the first rule alone, callers that block on their results (a closed loop) would split
//     into alternating batches, and each command would take the time of two batches or more. So the
//     leader lingers: it waits, up to a deadline, until the batch contains a command from every
//     caller. With 64 callers, lingering raises the throughput by a third or more (workload W3 of
//     the benchmarks).
//   - With more callers than it lingers for, on a short route, the leader is probably short of
//     CPU time, of which each batch costs some. So it collects for such a crowd until the last batch
//     is committed, but at most for the time of one round. With 1,024 callers, that raises the
//     throughput by a twentieth or more (workload W3).
//   - Otherwise there is no target, and the leader appends commands at once.
//
// The leader cannot see whether its callers block on their results. So it measures its commit rate
// without lingering, and then tries lingering for a series of batches, called a trial. The trial
// ends as soon as more commands arrive than the blocking callers could have sent, or when the
// batches are slower than the measured rate.

const (
	// batchMin is the smallest target size of a batch. Fewer commands are not worth a separate
	// batch during a disk write, and fewer callers are not worth waiting for.
	batchMin = 8
	// callersMax is the largest number of callers that one batch waits for. More callers are served
	// faster by several batches, whose work overlaps.
	callersMax = 256
	// quickWriteMax is the longest disk write during which the leader holds commands back. If a
	// write takes longer, the leader may have the only slow disk, and the followers could commit
	// the commands without waiting for that disk.
	quickWriteMax = 2 * time.Millisecond
	// networkTimeMax is the longest replication round, excluding disk writes, at which the leader
	// tries waiting for all callers. On a slower network, waiting gains little, and each trial
	// delays commands by a round trip.
	networkTimeMax = 3 * time.Millisecond
	// crowdWaitMax limits the wait of a crowd even if a round takes longer.
	crowdWaitMax = 4 * time.Millisecond
	// lingerMax limits the time for which a command waits for other callers.
	lingerMax = 50 * time.Millisecond
	// countingRoundsMax limits the wait of a trial's first batch, in replication rounds. That batch
	// counts the callers. After a rise in load, the measured rate is too low, so the wait would be
	// long, and would count many independent commands as blocking callers. isClosedLoop would then
	// tolerate the commands of one more round, and each batch would wait for more commands than the
	// one before.
	countingRoundsMax = 2

	// A single late batch should not end a trial, so a trial has credits. It starts with
	// creditsFirst. A batch on time earns a credit, up to creditsMax, and a late batch costs a
	// credit. The trial ends when its credits are negative. The first batch normally waits until
	// its deadline, so a new trial survives one more late batch. A long trial survives four in a
	// row.
	creditsFirst, creditsMax = 2, 4
	// trialBatchesMax is the number of batches after which a trial ends, because the commit rate
	// measured before the trial gets out of date. Measuring again takes sampleRounds replication
	// rounds, so trials cover 512 of every 520 rounds.
	trialBatchesMax = 512
	// backoffMax limits the number of rate samples that are skipped after a failed trial. At the
	// limit, trials are 128 * sampleRounds = 1,024 replication rounds apart. A failed trial delays
	// about two rounds, so it affects two rounds in a thousand.
	backoffMax = 128
)

// A batcher decides how many commands a leader's next batch waits for. It reads no clock. The zero
// value is ready for use.
type batcher struct {
	// meter measures the commit rate while no trial is running.
	meter rateMeter
	// backoff is the number of rate samples to skip before the next trial. skipped is the number of
	// samples skipped so far.
	backoff, skipped int
	// trial is the running trial, or the zero value if there is none.
	trial trial
	// crowdWait is how long after a batch a crowd may wait, or zero if the route is long.
	// crowdDeadline is the end of that time for the latest batch, or zero.
	crowdWait, crowdDeadline time.Duration
}

// A trial is a series of batches during which the leader lingers: it holds each batch back until
// every caller has added a command. Points in time are values of stats.Now.
type trial struct {
	// callers is the number of callers, as estimated at the previous batch.
	callers int
	// peak is the largest number of uncommitted commands since the previous batch. It becomes the
	// next value of callers.
	peak int
	// last was the last log index when the wait for the next batch began.
	last node.Index
	// deadline is the time at which the next batch is appended, whatever its size.
	deadline time.Duration
	// spacing is the mean time per committed command, as measured before the trial.
	spacing          time.Duration
	batches, credits int
}

// holds reports whether new commands have to wait for the next batch.
func (b *batcher) holds(p pipeline) bool { return p.held < b.target(p) }

// target returns the number of commands that the next batch waits for.
func (b *batcher) target(p pipeline) int {
	switch t := &b.trial; {
	case !b.isLingering() && (p.isWritingQuickly || b.isCrowded(p)):
		return max(batchMin, p.uncommitted()/2) // half, so that two batches overlap
	case b.isLingering() && p.now < t.deadline && t.isClosedLoop(p):
		return max(t.callers, t.peak, p.uncommitted())
	}
	return 0
}

// isCrowded reports whether a crowd has to wait for the commit of the last batch.
func (b *batcher) isCrowded(p pipeline) bool {
	return p.uncommitted() > callersMax && p.commit < p.last &&
		b.crowdDeadline != 0 && p.now < b.crowdDeadline
}

func (b *batcher) isLingering() bool { return b.trial.callers > 0 }

// endTurn updates the measurement of the commit rate, or the trial if the leader is lingering. It
// runs after the raft actor has submitted the proposals of a turn. writeTime is the duration of the
// leader's latest disk write.
func (b *batcher) endTurn(p pipeline, writeTime time.Duration) {
	t := &b.trial
	switch {
	case !b.isLingering():
		b.measure(p, writeTime)
	case !t.isClosedLoop(p):
		b.reset()
	case p.held > 0 || p.last == t.last: // no batch was appended
		t.peak = max(t.peak, p.uncommitted())
	default:
		t.recordBatch(p)
		if t.credits < 0 || t.callers < batchMin || t.batches == trialBatchesMax {
			b.reset()
		}
	}
}

// measure adds p to the current sample of the commit rate. It begins a trial if the sample is
// complete, waiting for all callers is likely to help, and the backoff is over.
func (b *batcher) measure(p pipeline, writeTime time.Duration) {
	isNewBatch := p.last != b.meter.previous.last
	if b.crowdWait > 0 && isNewBatch && p.uncommitted() > callersMax/2 {
		b.crowdDeadline = p.now + b.crowdWait
	}
	s, isComplete := b.meter.add(p)
	// A replication round includes up to two disk writes at a follower: the write that is already
	// in progress, and the write of the round's entries.
	networkTime := s.roundTime - 2*min(writeTime, quickWriteMax)
	if isComplete {
		if b.crowdWait = 0; networkTime <= networkTimeMax {
			b.crowdWait = min(s.roundTime, crowdWaitMax)
		}
	}
	if !isComplete || s.peak < batchMin || s.peak > callersMax || networkTime > networkTimeMax {
		return
	}
	b.skipped++
	if b.skipped > b.backoff {
		// The first batch counts the callers: it collects commands until its deadline, up to
		// callersMax. s.peak underestimates the callers, because some were between two commands.
		// The deadline therefore leaves time for 1.5 times s.peak commands.
		b.trial = trial{callers: callersMax, spacing: s.spacing, credits: creditsFirst}
		b.trial.await(p, s.peak+s.peak/2)
		b.trial.deadline = min(b.trial.deadline, p.now+countingRoundsMax*s.roundTime)
	}
}

// reset ends the running trial of lingering, if there is one, and begins a new measurement of the
// commit rate.
func (b *batcher) reset() {
	switch {
	case !b.isLingering():
	// The trial lasted longer than a sample, so the next trial may pay off, too.
	case b.trial.batches > sampleRounds:
		b.backoff, b.skipped = 0, 0
	default: // back off for 1, 5, 21 and 85 samples; the fifth failure reaches backoffMax
		b.backoff, b.skipped = min(4*b.backoff+1, backoffMax), 0
	}
	b.trial, b.meter = trial{}, rateMeter{}
}

// isClosedLoop reports whether the callers still seem to block on their results. A blocking caller
// has only one uncommitted command, so there should be no more commands than callers. The number of
// callers is an estimate, so an eighth more is tolerated: 9 commands for 8 callers.
func (t *trial) isClosedLoop(p pipeline) bool {
	return p.uncommitted() <= min(t.callers+t.callers/8, callersMax)
}

// recordBatch records that a batch was just appended, and begins the wait for the next batch.
func (t *trial) recordBatch(p pipeline) {
	if p.now < t.deadline {
		t.credits = min(t.credits+1, creditsMax)
	} else {
		t.credits--
	}
	t.batches++
	t.callers, t.peak = max(t.peak, p.uncommitted()), p.uncommitted()
	t.await(p, t.callers)
}

// await begins the wait for the next batch. The wait lasts as long as the given number of commands
// took to commit before the trial, but at most lingerMax.
func (t *trial) await(p pipeline, commands int) {
	t.last, t.deadline = p.last, p.now+min(time.Duration(commands)*t.spacing, lingerMax)
}
