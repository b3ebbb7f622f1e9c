package client

import "time"

// A command that times out in flight has an unknown outcome. In a burst that outlasts its deadline,
// that would happen to all commands in flight. So a client measures how fast its results arrive,
// and sends an ordered command only if the group can be expected to finish it in time. The others
// wait in the sendQueue, where their outcome is known (deadlines.go).
//
// As in TCP's slow start, the commands in flight grow step by step. The latency includes the
// backlog of other senders, so each client sees that before its next step.

const (
	// backlogMin is the number of commands that are sent without any measurement.
	backlogMin = 16
	// The commands in flight grow by quickGrowth with each round trip, and by slowGrowth once they
	// wait for each other.
	quickGrowth, slowGrowth = 16, 2
	// A command with less than tightTime is sent at once, unless that is enough for commitsToMeasure.
	tightTime, commitsToMeasure = 2 * time.Second, 6
	// A command plans to spend only one part in backlogShare of its time behind others. One with
	// less than tightTime does so only after longWait, which shows an overload.
	backlogShare, longWait = 3, 200 * time.Millisecond
	// reserveMax is the time that a command keeps for unforeseen delays, unless commits are slow.
	reserveMax = 125 * time.Millisecond
)

// A pace is the speed of a client's ordered commands. Its times are those of the worker's clock.
type pace struct {
	// latency is that of the last result, which has arrived at resultAt. cost is the time that each
	// command in flight has added to it, or zero if that is not noticeable.
	latency, resultAt, cost time.Duration
	// depth is the most commands in flight that a result of the present burst has measured.
	depth int
	// alone is the last latency of a request that had no other of this client before it. commit
	// follows it slowly, because the delay may be a single one, or the backlog of another sender.
	alone, commit time.Duration
	// A round trip ends with the result of a command that was sent after its start, at roundAt.
	// roundTrips are the latencies of the last two such commands, the earlier one first.
	roundAt    time.Duration
	roundTrips [2]time.Duration
}

// record records the result of a command that was sent with so many in flight, itself included.
func (p *pace) record(sentAt, now time.Duration, depth int) {
	latency := now - sentAt
	if sentAt >= p.roundAt {
		p.roundAt, p.roundTrips = now, [2]time.Duration{p.roundTrips[1], latency}
	}
	if depth == 1 {
		p.alone, p.commit, p.depth = latency, 2*p.commit+clientTick, 0
	}
	p.alone, p.commit = min(p.alone, latency), min(p.commit, latency)
	// A command may wait for the commit in progress, and then for its own.
	p.cost = max(0, latency-2*p.commit-clientTick) / time.Duration(depth)
	if now == p.resultAt { // results that arrive together have shared their delay
		p.cost = min(p.cost, clientTick)
	}
	p.latency, p.resultAt, p.depth = latency, now, max(p.depth, depth)
}

// onIdle forgets the last burst, because the next one may have other commands.
func (p *pace) onIdle() { *p = pace{alone: p.alone, commit: p.commit} }

// A verdict says what happens to a command whose turn has come.
type verdict uint8

const (
	sendNow verdict = iota
	holdBack
	tooLate
)

// judge decides about a command that has waited for some time, and has some time left. So many
// others are in flight, and have seen no result for the stalled time.
func (p *pace) judge(ahead int, stalled, waited, left time.Duration) verdict {
	// A command that has waited keeps two reserves here, and one below. So a lasting overload does
	// not shrink the backlog to one command.
	reserve := min(max(reserveMax, p.commit), waited/8)
	exceeds := func(latency time.Duration) bool { return latency+latency/8+2*reserve > left }
	switch {
	case exceeds(min(p.latency, p.roundTrips[0])):
		return tooLate
	case exceeds(p.latency) && ahead > 0: // the next command shows whether it was a single delay
		return holdBack
	case waited+left < min(tightTime, commitsToMeasure*max(p.alone, stalled)):
		return sendNow
	}
	growth, backlog := quickGrowth, p.cost*time.Duration(ahead+1)
	if p.cost > 0 {
		growth = slowGrowth
	}
	if waited >= longWait || left >= tightTime {
		backlog *= backlogShare
	}
	if ahead >= max(backlogMin, growth*p.depth) || backlog > left-reserve {
		return holdBack
	}
	return sendNow
}
