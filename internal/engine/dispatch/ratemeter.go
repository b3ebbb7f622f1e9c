package dispatch

import (
	"time"

	"example.com/raftactor/node"
)

// A pipeline is the state of a leader's commands at a time of stats.Now.
type pipeline struct {
	now          time.Duration
	commit, last node.Index
	// held counts the commands that are not in the log yet.
	held int
	// isWritingQuickly reports that the leader's disk writes an uncommitted batch, and that neither
	// this write nor the previous one has taken longer than quickWriteMax.
	isWritingQuickly bool
}

// open returns the number of commands that are not committed.
func (p pipeline) open() int { return int(p.last-p.commit) + p.held }

// sampleRounds is the length of a sample. A round ends when all entries from its start are
// committed.
const sampleRounds = 8

// A rateMeter measures how fast a leader commits. Time without open commands does not count. The
// zero value is ready for use.
type rateMeter struct {
	// first is the state at the start of the sample, and previous that of the last turn.
	first, previous pipeline
	busy            time.Duration
	peak, rounds    int
	roundEnd        node.Index
}

// A sample is the result of a [rateMeter].
type sample struct {
	// spacing is the mean time between two commands, and roundTime that of a round.
	spacing, roundTime time.Duration
	// peak is the largest number of open commands.
	peak int
}

// add records the end of a turn, and returns a sample if one is complete.
func (m *rateMeter) add(p pipeline) (s sample, isComplete bool) {
	if m.previous.open() > 0 {
		m.busy += p.now - m.previous.now
	}
	m.previous, m.peak = p, max(m.peak, p.open())
	if p.commit < m.roundEnd || p.commit == p.last {
		return sample{}, false
	}
	if isComplete = m.rounds == sampleRounds; isComplete {
		commands := time.Duration(p.commit - m.first.commit)
		s, m.rounds = sample{m.busy / commands, m.busy / sampleRounds, m.peak}, 0
	}
	if m.rounds == 0 {
		m.first, m.busy, m.peak = p, 0, p.open()
	}
	m.rounds, m.roundEnd = m.rounds+1, p.last
	return s, isComplete
}
