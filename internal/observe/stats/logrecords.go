package stats

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"example.com/raftactor/raftpb"
)

// LogRecordsMax is the number of log records in a [Status].
const LogRecordsMax = 64

// LeaderChanged and LeaderLost are the messages of the log records for a change of the leader. The
// attributes "leader" and "term" of these records are copied to raftpb.Event.LeaderChange.
const LeaderChanged, LeaderLost = "leader changed", "no leader is known"

// LevelEvent is the level of a record that appears as Info among the recent events in the status,
// but only as Debug in the application's log.
const LevelEvent = slog.LevelInfo - 1

// A LogRecorder is a slog.Handler that keeps the latest records at LevelEvent or above, and passes
// on those that the next handler wants.
type LogRecorder struct {
	slog.Handler
	mu     sync.Mutex
	latest []*raftpb.Event // guarded by mu
	number uint64          // of the latest record; guarded by mu
}

// Enabled implements [slog.Handler].
func (e *LogRecorder) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= LevelEvent || e.Handler.Enabled(ctx, level)
}

// Handle implements [slog.Handler].
func (e *LogRecorder) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= LevelEvent {
		e.add(r)
	}
	if r.Level == LevelEvent {
		r.Level = slog.LevelDebug
	}
	if !e.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return e.Handler.Handle(ctx, r)
}

func (e *LogRecorder) add(r slog.Record) {
	text := strings.Builder{}
	text.WriteString(r.Message)
	r.Attrs(func(a slog.Attr) bool {
		fmt.Fprintf(&text, " %s=%v", a.Key, a.Value)
		return true
	})
	e.mu.Lock()
	defer e.mu.Unlock()
	e.number++
	e.latest = append(e.latest, &raftpb.Event{
		Number: e.number, TimeUnixMs: r.Time.UnixMilli(),
		Level: max(r.Level, slog.LevelInfo).String(),
		Text:  WireText(text.String()), LeaderChange: leaderChangeIn(r),
	})
	if len(e.latest) > LogRecordsMax {
		e.latest = slices.Delete(e.latest, 0, 1)
	}
}

// leaderChangeIn returns nil unless the record's message is [LeaderChanged] or [LeaderLost].
func leaderChangeIn(r slog.Record) *raftpb.Event_LeaderChange {
	if r.Message != LeaderChanged && r.Message != LeaderLost {
		return nil
	}
	change := &raftpb.Event_LeaderChange{}
	for a := range r.Attrs {
		switch a.Key {
		case "leader":
			change.Leader = a.Value.Uint64()
		case "term":
			change.Term = a.Value.Uint64()
		}
	}
	return change
}

// Events returns the latest records.
func (e *LogRecorder) Events() []*raftpb.Event {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.latest)
}
