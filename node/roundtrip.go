package node

// roundTrips times the heartbeats to a peer, one round at a time. A steady stream of replies keeps
// a leader from stepping down, however late each reply is. But a candidate and a new leader need
// their first reply within an election timeout, so a peer with a longer round trip is of no use in
// a failover.
type roundTrips struct {
	// round is the round that is being timed, or zero. It began at sentAt, on the leader's clock.
	round, sentAt uint64
	// late is the number of consecutive timed rounds, up to the latest, that took too long.
	late int
}

func (r *roundTrips) onSent(round, now uint64) {
	if r.round == 0 {
		r.round, r.sentAt = round, now
	}
}

// onReply ends the timing. If the reply is to a later round, the timed one was lost.
func (r *roundTrips) onReply(round, now, limitTicks uint64) {
	switch {
	case r.round == 0 || round < r.round:
		return
	case now-r.sentAt < limitTicks:
		r.late = 0
	case round == r.round:
		r.late++
	}
	r.round = 0
}

// areLong reports whether the delay is persistent. A single late reply may come from a process that
// was paused.
func (r *roundTrips) areLong() bool { return r.late > 1 }

// mayBeLong reports whether the last reply was late, or the outstanding reply is already overdue.
// That is reason enough to delay a step that cannot be undone.
func (r *roundTrips) mayBeLong(now, limitTicks uint64) bool {
	return r.late > 0 || r.round != 0 && now-r.sentAt >= limitTicks
}

// roundTripTicksMax returns the longest round trip that is acceptable for an election. It leaves a
// quarter of an election timeout for syncs and for the imprecision of ticks.
func (n *Node) roundTripTicksMax() uint64 {
	return uint64(n.cfg.ElectionTicks - n.cfg.ElectionTicks/4)
}

// isDistant reports whether this leader knows of a long round trip to a member.
func (n *Node) isDistant(id ID) bool {
	return id != n.id && n.leaderState.progress(id).roundTrips.areLong()
}

// hasDistantMajority reports whether the distant voters that still reply are a majority. They may
// be near each other: the slow link is then this leader's own.
func (n *Node) hasDistantMajority() bool {
	return n.members.voters.hasMajority(func(id ID) bool {
		return n.isDistant(id) && n.isResponsive(id)
	})
}
