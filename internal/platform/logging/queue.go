package logging

import (
	"context"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/platform/async"
)

// A Queue is an [async.Logger] with the methods of hclog, so it neither blocks nor panics. It is
// safe for concurrent use.
type Queue struct {
	hclog.Logger
	records *async.Logger
}

// NewQueue returns a queue that writes to a logger or, if that is nil, to the logger of the actor
// system.
func NewQueue(to hclog.Logger, system *actor.ActorSystem) *Queue {
	if to == nil {
		to = newHCLogger(slogSink[string]{system.Logger()})
	}
	records := async.NewLogger(allLevels{NewHandler(to)}, system, nil, nil)
	return &Queue{newHCLogger(slogSink[loggerName]{records.Logger}), records}
}

// Flush waits until the queued records are logged, unless the logger is blocked. Call it when the
// process may be about to exit.
func (q *Queue) Flush() { q.records.Flush() }

// allLevels enables every level, and leaves the filtering to the hclog.Logger, whose sinks may have
// their own levels.
type allLevels struct{ slog.Handler }

func (allLevels) Enabled(context.Context, slog.Level) bool { return true }
