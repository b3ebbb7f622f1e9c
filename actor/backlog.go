package raft

// A backlog measures for how long a position has been behind a target that only rises, such as the
// applied index behind the commit index. It times one target after the other, so it needs no memory
// for each entry. Times are in ticks.
type backlog struct {
	// awaited is the target at the time since, or zero if the position has reached the target.
	awaited Index
	since   int64
	// waited is the time for which the target before it was seen to wait.
	waited, seenAt int64
}

func (b *backlog) update(position, target Index, now int64) {
	switch {
	case position >= target:
		*b = backlog{}
	case position >= b.awaited:
		*b = backlog{awaited: target, since: now, waited: b.seenAt - b.since, seenAt: now}
	default:
		b.seenAt = now
	}
}

// delay returns the least time for which work is known to wait, as far as the last update shows.
func (b backlog) delay(now int64) int64 {
	if b.awaited == 0 {
		return 0
	}
	return max(b.waited, now-b.since)
}

// steadyDelay returns the longest time for which work may wait while the position advances, or zero
// if it has not advanced: the awaited work may have arrived just after the target before it.
func (b backlog) steadyDelay(now int64) int64 {
	if b.awaited == 0 || b.waited == 0 {
		return 0
	}
	return b.waited + now - b.since
}
