package client

import "time"

// A command that times out in flight has an unknown outcome. In a burst that outlasts its deadline,
// that would happen to all commands in flight. So a client measures how fast its results arrive,
// and sends an ordered command only if the group can be expected to finish it in time. The others
// wait in the list, where their outcome is known (wait.go).
//
// A high latency alone is no reason to send less: distance and slow disks delay any number of
// commands alike. Only results that arrive one after the other show that commands are queuing. As
// in TCP's slow start, the commands in flight grow step by step, so that a client sees the backlog
// of other senders before its next step.
//
// The client's unordered commands are not counted, like the commands of another sender. Nothing
// holds them back, so an ordered command that waited for their number to fall might never be sent.

const (
	// backlogMin is the number of commands that are sent without any measurement. That many finish
	// within the 5 s of Ask even if each takes 300 ms.
	backlogMin = 16
	// The commands in flight grow by quickGrowth with each round trip, which reaches the default
	// InFlightMax in two steps: 16, 256, 4,096. Once commands are queuing, they grow by slowGrowth.
	quickGrowth, slowGrowth = 16, 2
	// A command whose timeout is below tightTime has no time for this gradual growth, and is sent
	// without it. That does not apply if the timeout allows tripsToMeasure round trips, which is twice
	// as many as the growth takes.
	tightTime, tripsToMeasure = 2 * time.Second, 6
	// A command plans to spend at most 1/backlogShare of its time queued behind the client's other
	// commands. The rest is for the backlogs that other senders add before the client has measured
	// them.
	backlogShare = 3
	// reserveMax is the time that a command keeps for unforeseen delays after a long wait.
	reserveMax = 125 * time.Millisecond
)

// A pace estimates how fast the group finishes a client's ordered commands. Its times come from the
// worker's clock. The zero value contains no measurement.
type pace struct {
	// latency is the latency of the last result, which arrived at resultAt.
	latency, resultAt time.Duration
	// cost is the time that each command in flight adds to a latency. It may be zero.
	cost time.Duration
	// depth is the highest number of commands in flight for which the current burst has measured a
	// latency.
	depth int
	trip  roundTrip
	// earlierLatency is the first latency of the previous round trip.
	earlierLatency time.Duration
}

// A roundTrip summarizes a series of results. It begins with one result, and ends before the first
// result of a command that was sent after that beginning.
type roundTrip struct {
	start, firstLatency time.Duration
	// gaps counts the intervals between the results. The estimate leaves out longestGap, which may
	// be a stall, or the wait for the next sync.
	gaps       int
	longestGap time.Duration
}

// record records the result of a command. depth is the number of commands that were in flight when
// it was sent, including itself.
func (p *pace) record(sentAt, now time.Duration, depth int) {
	latency, t := now-sentAt, &p.trip
	if sentAt > t.start || p.depth == 0 || depth == 1 {
		p.earlierLatency, *t = t.firstLatency, roundTrip{start: now, firstLatency: latency}
	} else {
		t.gaps, t.longestGap = t.gaps+1, max(t.longestGap, now-p.resultAt)
	}
	p.cost = min(p.cost, (latency+clientTick)/time.Duration(depth)) // the clock is precise to one tick
	if t.gaps > 1 {
		spread, gaps := now-t.start-t.longestGap, time.Duration(t.gaps-1)
		p.cost = min(p.cost, (spread+2*clientTick)/gaps) // one tick of imprecision at each end
		// The results may be spread out only because their commands were sent that way. The latency
		// would then be constant, so only a growing latency raises the cost.
		if latency-t.firstLatency > t.longestGap {
			p.cost = max(p.cost, spread/gaps)
		}
	}
	if depth == 1 {
		p.depth = 0
	}
	p.latency, p.resultAt, p.depth = latency, now, max(p.depth, depth)
}

// judge decides whether a command may be sent now. waited is the time since the command's call, and
// left the time until its deadline. ahead is the number of commands in flight, and stalled the time
// since their last result.
func (p *pace) judge(ahead int, stalled, waited, left time.Duration) waitReason {
	// A latency counts as usual only if two round trips have shown it. Otherwise it may be a single
	// delay.
	usual := min(p.latency, p.earlierLatency)
	// The margins are empirical: with these fractions, the load matrix has few unknown outcomes.
	// The reserve allows for a latency that varies by a quarter, and costs at most an eighth of the
	// time that the command has waited, so a new command keeps all of its time.
	reserve := min(max(reserveMax, usual/4), waited/8)
	// Allow for the latency to grow by an eighth before the next result. The reserve counts twice, so
	// that in a lasting overload the commands that are sent still have time to queue behind several
	// others.
	exceeds := func(latency time.Duration) bool { return latency+latency/8+2*reserve > left }
	backlog := p.cost * time.Duration(ahead+1)
	switch {
	case exceeds(usual):
		return tooLate
	case ahead == 0 && p.cost <= left-reserve:
		return noReason // send it alone, to measure the latency again
	case exceeds(p.latency):
		return paced
	case p.cost > 0 && max(backlogShare*backlog, 2*p.latency) > left-reserve:
		return paced
	case ahead < p.allowedDepth(),
		waited+left < min(tightTime, tripsToMeasure*max(p.latency, stalled)):
		return noReason
	}
	return paced
}

// judgeWithGrace is like judge, but for a command that must not be refused merely because a backlog
// had a high latency: quick commands may follow slow ones. If judge would not send the command, it
// waits until no other is in flight, and may then be sent alone. If that turns out to be too late,
// the command may still await its result for askGrace beyond its timeout.
func (p *pace) judgeWithGrace(ahead int, stalled, waited, left time.Duration) waitReason {
	switch {
	case left <= refusalLead:
		return tooLate
	case p.judge(ahead, stalled, waited, left) == noReason:
		return noReason
	case ahead > 0:
		return paced
	case p.depth == 1 && p.latency > left+askGrace/2: // a lone command was too slow, too
		return tooLate
	}
	return noReason
}

func (p *pace) allowedDepth() int {
	switch {
	case p.depth < backlogMin/2:
		return backlogMin
	case p.cost > 0:
		return slowGrowth * p.depth
	}
	return quickGrowth * p.depth
}
