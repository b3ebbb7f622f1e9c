package driver

import (
	"context"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/logging"
)

// newMemberLogger returns the logger of a member, which never blocks.
func newMemberLogger(
	cfg config.Config, system *actor.ActorSystem, counters *stats.Member,
) (*async.Logger, *stats.LogRecorder) {
	handler := logging.NamedHandler(cfg.Logger, system, "raft", "group", cfg.Group, "member",
		uint64(cfg.ID))
	to := &stats.LogRecorder{Handler: handler}
	run := queueGo(cfg, system, "log")
	return async.NewLogger(to, system, counters.RecordDroppedNotice, run), to
}

// infoUnlessAlone logs a step of an election. A member without peers always wins, so its steps are
// only among its events, and in a debug log.
func (c *core) infoUnlessAlone(message string, args ...any) {
	level := slog.LevelInfo
	if members := c.node.Configuration().Members; len(members) == 1 && members[0].ID == c.cfg.ID {
		level = stats.LevelEvent
	}
	c.logger.Log(context.Background(), level, message, args...)
}
