package raft

import (
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/actor/internal/stats"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/logging"
)

// newMemberLogger returns the logger of a member, which never blocks.
func newMemberLogger(
	cfg Config, system *actor.ActorSystem, counters *stats.Member,
) (*async.Logger, *stats.LogRecorder) {
	handler := newHandler(cfg.Logger, system, "raft", "group", cfg.Group, "member", uint64(cfg.ID))
	to := &stats.LogRecorder{Handler: handler}
	return async.NewLogger(to, system, counters.RecordDroppedNotice, cfg.queueGo(system, "log")), to
}

// NewSlogHandler returns a slog.Handler that logs to an hclog.Logger. Proto.Actor logs to slog.
// With this handler, its records appear in the program's hclog.Logger:
//
//	actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
//		return slog.New(raft.NewSlogHandler(logger.Named("actors")))
//	}))
//
// A level between two of hclog's levels becomes the lower one, and a level below Debug becomes
// Trace. An attribute "a" in a group "g" gets the key "g.a". hclog writes its own time; a record
// that is more than a second older has its time under the key "logged-at". If the hclog.Logger has
// IncludeLocation, set AdditionalLocationOffset to 3.
func NewSlogHandler(logger hclog.Logger) slog.Handler { return logging.NewHandler(logger) }

// newHandler returns a handler to the configured logger, or otherwise to the actor system's, with a
// name and attributes.
func newHandler(
	configured hclog.Logger, system *actor.ActorSystem, name string, attributes ...any,
) slog.Handler {
	if configured != nil {
		return NewSlogHandler(configured.Named(name).With(attributes...))
	}
	return system.Logger().With("logger", name).With(attributes...).Handler()
}
