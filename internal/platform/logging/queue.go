package logging

import (
	"context"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/platform/async"
)

// NewLogger returns a logger that writes to the configured logger or, if that is nil, to the logger
// of the actor system.
func NewLogger(configured hclog.Logger, system *actor.ActorSystem) *async.Logger {
	if configured == nil {
		return async.NewLogger(system.Logger().Handler(), system, nil, nil)
	}
	return async.NewLogger(allLevels{NewHandler(configured)}, system, nil, nil)
}

// allLevels enables every level, and leaves the filtering to the hclog.Logger, whose sinks may have
// their own levels.
type allLevels struct{ slog.Handler }

func (allLevels) Enabled(context.Context, slog.Level) bool { return true }
