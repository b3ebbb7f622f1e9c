package value

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	raft "example.com/raftactor/actor"
)

// A subscription includes all commands that its value proposes after the call. It learns its first
// index from a read, which such a command may overtake. So it records the indices of these
// commands, and begins before the lowest one. Only a copy of the state cannot go back in this way:
// for it, the gate holds commands until a member has fixed the state.

// starts are the subscriptions of a value that look for their first index. The zero value has
// none. It is safe for concurrent use.
type starts struct {
	gate
	isRecording atomic.Bool

	recordsMu sync.Mutex
	records   map[*ownCommands]struct{} // guarded by recordsMu
}

// ownCommands are those that a value has proposed between [starts.record] and stop. Their methods
// belong to the subscription's goroutine.
type ownCommands struct {
	starts *starts
	// settled is closed when pending is zero.
	settled   chan struct{}
	hasWaited bool

	// Guarded by recordsMu.

	// pending counts the commands without an outcome, and one more until stop.
	pending    int
	lowest     raft.Index
	hasUnknown bool
}

// record begins to record commands.
func (s *starts) record() *ownCommands {
	own := &ownCommands{starts: s, settled: make(chan struct{}), pending: 1, lowest: math.MaxUint64}
	s.recordsMu.Lock()
	defer s.recordsMu.Unlock()
	if s.records == nil {
		s.records = map[*ownCommands]struct{}{}
	}
	s.records[own] = struct{}{}
	s.isRecording.Store(true)
	return own
}

// track precedes a command. Unless it returns nil, the caller reports the outcome exactly once.
func (s *starts) track() (report func(raft.Result, error)) {
	if !s.isRecording.Load() {
		return nil
	}
	s.recordsMu.Lock()
	defer s.recordsMu.Unlock()
	records := slices.Collect(maps.Keys(s.records))
	for _, own := range records {
		own.pending++
	}
	return func(reply raft.Result, err error) {
		s.recordsMu.Lock()
		defer s.recordsMu.Unlock()
		for _, own := range records {
			if err == nil {
				own.lowest = min(own.lowest, reply.Index)
			} else if !errors.Is(err, raft.ErrNotApplied) {
				own.hasUnknown = true
			}
			own.finishOne()
		}
	}
}

func (o *ownCommands) finishOne() {
	if o.pending--; o.pending == 0 {
		close(o.settled)
	}
}

// stop follows the read: later commands have a higher index. It may be called again.
func (o *ownCommands) stop() {
	s := o.starts
	s.recordsMu.Lock()
	defer s.recordsMu.Unlock()
	if _, isRecorded := s.records[o]; isRecorded {
		delete(s.records, o)
		s.isRecording.Store(len(s.records) > 0)
		o.finishOne()
	}
}

// first returns the lowest index of the commands, or the highest possible index. Its first call
// stops the recording, and waits for their outcomes for a limited time.
func (o *ownCommands) first(ctx context.Context, limit time.Duration) (_ raft.Index, isSure bool) {
	if !o.hasWaited {
		o.hasWaited = true
		o.stop()
		select {
		case <-o.settled:
		case <-ctx.Done():
		case <-time.After(limit):
		}
	}
	o.starts.recordsMu.Lock()
	defer o.starts.recordsMu.Unlock()
	return o.lowest, o.pending == 0 && !o.hasUnknown
}

// startAfter returns the index after which a subscription begins, given that of its read.
func (o *ownCommands) startAfter(
	ctx context.Context, read raft.Index, limit time.Duration,
) (raft.Index, error) {
	first, isSure := o.first(ctx, limit)
	if !isSure {
		return 0, startError("a command of this value has an unknown outcome, and may precede " +
			"the start of the subscription")
	}
	return min(read, first-1), nil
}
