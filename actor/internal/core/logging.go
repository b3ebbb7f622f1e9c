package core

import (
	"context"
	"fmt"
	"log/slog"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/logging"
)

// StartReporting creates Logger and Events. Both queue their output, so that a slow handler of the
// application never blocks the member.
func (m *Member) StartReporting() {
	handler := logging.NamedHandler(m.Config.Logger, m.System, "raft", "group", m.Config.Group,
		"member", uint64(m.Config.ID))
	m.RecentLogs = &stats.LogRecorder{Handler: handler}
	m.Logger = async.NewLogger(m.RecentLogs, m.System, m.Stats.RecordDroppedNotice,
		queueGo(m.Config, m.System, "log"))
	m.Events = &async.Queue[any]{
		Deliver: func(event any) { m.System.EventStream.Publish(event) },
		OnPanic: func(event, reason any) {
			m.Logger.Error("a handler of an event panics", "event", fmt.Sprintf("%T", event),
				"panic", fmt.Sprint(reason))
		},
		Dropped: func(count int) any {
			return &event.EventsDropped{Group: m.Config.Group, Member: m.Config.ID, Count: count}
		},
		OnDrop: m.Stats.RecordDroppedNotice, Go: queueGo(m.Config, m.System, "events"),
	}
}

// InfoUnlessAlone logs the progress of an election at level Info. In a group of one member,
// elections are no news, so it uses [stats.LevelEvent] instead. The record then appears only in a
// debug log, and among the recent events in the status.
func (m *Member) InfoUnlessAlone(message string, args ...any) {
	level := slog.LevelInfo
	members := m.Node.Configuration().Members
	if len(members) == 1 && members[0].ID == m.Config.ID {
		level = stats.LevelEvent
	}
	m.Logger.Log(context.Background(), level, message, args...)
}
