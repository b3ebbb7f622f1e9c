package dispatch

import (
	"time"

	"example.com/raftactor/node"
)

// A pipeline describes a leader's uncommitted commands at the time now, a value of stats.Now.
type pipeline struct {
	now          time.Duration
	commit, last node.Index
	// held counts the commands that are not in the log yet.
	held int
	// isWritingQuickly is true if the leader's disk is writing an uncommitted batch, and neither
	// this write nor the previous write has taken longer than quickWriteMax.
	isWritingQuickly bool
}

// uncommitted returns the number of commands that are held, or appended but not yet committed.
func (p pipeline) uncommitted() int { return int(p.last-p.commit) + p.held }

// sampleRounds is the number of replication rounds in a sample. A round ends when all entries that
// were in the log at its start are committed.
const sampleRounds = 8

// A rateMeter measures how fast a leader commits. It ignores idle time, in which no command is
// uncommitted. The zero value is ready for use.
type rateMeter struct {
	// first is the pipeline at the start of the sample. previous is the pipeline at the last call
	// of add.
	first, previous pipeline
	busy            time.Duration
	peak, rounds    int
	roundEnd        node.Index
}

// A sample is the result of a [rateMeter].
type sample struct {
	// spacing is the mean time per committed command. roundTime is the mean duration of a
	// replication round.
	spacing, roundTime time.Duration
	// peak is the largest number of uncommitted commands during the sample.
	peak int
}

// add records the current pipeline, and returns a sample after every sampleRounds rounds.
func (m *rateMeter) add(p pipeline) (s sample, isComplete bool) {
	if m.previous.uncommitted() > 0 {
		m.busy += p.now - m.previous.now
	}
	m.previous, m.peak = p, max(m.peak, p.uncommitted())
	if p.commit < m.roundEnd || p.commit == p.last {
		return sample{}, false
	}
	if isComplete = m.rounds == sampleRounds; isComplete {
		commands := time.Duration(p.commit - m.first.commit)
		s, m.rounds = sample{m.busy / commands, m.busy / sampleRounds, m.peak}, 0
	}
	if m.rounds == 0 {
		m.first, m.busy, m.peak = p, 0, p.uncommitted()
	}
	m.rounds, m.roundEnd = m.rounds+1, p.last
	return s, isComplete
}
