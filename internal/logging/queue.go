package logging

import (
	"io"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/async"
)

// A Queue is a logger that neither blocks nor panics. It passes its records to another one, through
// an [async.Queue]. It is safe for concurrent use.
type Queue struct {
	hclog.Logger
	records async.Queue[record]
}

type record struct {
	name    string
	level   hclog.Level
	message string
	args    []any
}

// NewQueue returns a queue to the logger that [New] returns.
func NewQueue(configured hclog.Logger, system *actor.ActorSystem) *Queue {
	logger := hclog.NewInterceptLogger(&hclog.LoggerOptions{Level: hclog.Off, Output: io.Discard})
	to := New(configured, system)
	q := &Queue{Logger: logger, records: async.Queue[record]{
		Deliver: func(r record) { r.writeTo(to) }, // there is no other logger for its panics
		Dropped: func(count int) record {
			return record{"", hclog.Warn, "log records dropped", []any{"count", count}}
		},
	}}
	logger.RegisterSink(q)
	return q
}

// Accept implements [hclog.SinkAdapter].
func (q *Queue) Accept(name string, level hclog.Level, message string, args ...any) {
	q.records.Post(record{name, level, message, slices.Clone(args)})
}

// Flush waits for the records so far, unless the logger is blocked. The process may end next.
func (q *Queue) Flush() { q.records.Flush() }

func (r record) writeTo(to hclog.Logger) {
	if r.name != "" {
		to = to.Named(r.name)
	}
	// Not Log: a logger that embeds another one may override only the methods of some levels.
	switch r.level {
	case hclog.Trace:
		to.Trace(r.message, r.args...)
	case hclog.Debug:
		to.Debug(r.message, r.args...)
	case hclog.Warn:
		to.Warn(r.message, r.args...)
	case hclog.Error:
		to.Error(r.message, r.args...)
	default:
		to.Info(r.message, r.args...)
	}
}
