package raftactortest

import (
	"fmt"
	"sync"
	"sync/atomic"
)

// A tally counts the events that the program has encountered in running processes. It is safe for
// concurrent use.
type tally struct {
	requests, notApplied atomic.Int64
	// These count the requests that have failed with ErrUnknown. The kit knows whether a request has
	// had an effect only if it has injected that error itself.
	unknownWithEffect, unknownWithoutEffect, unknownUndetermined atomic.Int64

	restores, compactedStreams, lostLeaderships, repeatedAlarms atomic.Int64

	hasGrains                               atomic.Bool
	discardedTurns, repeatedMessages, moves atomic.Int64
	// hosts maps each grainName to the name of the process in which the grain last started.
	hosts sync.Map
}

type grainName struct{ kind, identity string }

func (t *tally) countActivation(grain grainName, process string) {
	t.hasGrains.Store(true)
	if former, ok := t.hosts.Swap(grain, process); ok && former != process {
		t.moves.Add(1)
	}
}

// String formats the counters as one line.
func (t *tally) String() string {
	line := fmt.Sprintf("requests=%d not-applied=%d unknown-applied=%d unknown-not-applied=%d "+
		"unknown-other=%d restored-snapshots=%d compacted-streams=%d lost-leaderships=%d "+
		"repeated-alarms=%d",
		t.requests.Load(), t.notApplied.Load(), t.unknownWithEffect.Load(),
		t.unknownWithoutEffect.Load(), t.unknownUndetermined.Load(), t.restores.Load(),
		t.compactedStreams.Load(), t.lostLeaderships.Load(), t.repeatedAlarms.Load())
	if t.hasGrains.Load() {
		line += fmt.Sprintf(" discarded-turns=%d repeated-messages=%d moved-grains=%d",
			t.discardedTurns.Load(), t.repeatedMessages.Load(), t.moves.Load())
	}
	return line
}
