package mailbox

// Stats are a mailbox's counters.
type Stats struct{ Control, Peer, Requests LaneStats }

// LaneStats are the counters of one lane.
type LaneStats struct {
	Waiting  int    // queued messages
	Bytes    int    // their size, at least MessageBytesMin each
	Rejected uint64 // messages that were dropped or rejected because the lane was full
}

// Stats returns the mailbox's counters.
func (m *Mailbox) Stats() Stats {
	m.mu.Lock()
	defer m.mu.Unlock()
	return Stats{
		Control:  m.lanes[Control].stats(),
		Peer:     m.lanes[Peer].stats(),
		Requests: m.lanes[Request].stats(),
	}
}

func (q *laneQueue) stats() LaneStats {
	return LaneStats{Waiting: q.waiting, Bytes: q.bytes, Rejected: q.rejected}
}
