package logging

import (
	"io"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"
)

const (
	// waitingMax limits the records that wait for a logger.
	waitingMax = 4096
	// flushTimeout is the time after which Flush takes the logger for blocked.
	flushTimeout = 100 * time.Millisecond
)

// A Queue is a logger that neither blocks nor panics. It passes its records to another one, on a
// goroutine that runs while records wait. It is safe for concurrent use.
type Queue struct {
	hclog.Logger
	to hclog.Logger

	mu      sync.Mutex
	waiting []record      // guarded by mu
	dropped int           // guarded by mu; records after the waiting ones
	idle    chan struct{} // guarded by mu; nil without a goroutine, and closed at its end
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
	q := &Queue{Logger: logger, to: New(configured, system)}
	logger.RegisterSink(q)
	return q
}

// Accept implements [hclog.SinkAdapter].
func (q *Queue) Accept(name string, level hclog.Level, message string, args ...any) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) >= waitingMax {
		q.dropped++
		return
	}
	q.waiting = append(q.waiting, record{name, level, message, slices.Clone(args)})
	if q.idle == nil {
		q.idle = make(chan struct{})
		go q.run()
	}
}

// Flush waits for the records so far, unless the logger is blocked. The process may end next.
func (q *Queue) Flush() {
	q.mu.Lock()
	idle := q.idle
	q.mu.Unlock()
	if idle == nil {
		return
	}
	select {
	case <-idle:
	case <-time.After(flushTimeout):
	}
}

func (q *Queue) run() {
	for records := q.take(); len(records) > 0; records = q.take() {
		for _, r := range records {
			q.write(r)
		}
	}
}

// take returns the waiting records. If there are none, the goroutine must end.
func (q *Queue) take() []record {
	q.mu.Lock()
	defer q.mu.Unlock()
	records := q.waiting
	if q.dropped > 0 {
		records = append(records,
			record{"", hclog.Warn, "log records dropped", []any{"count", q.dropped}})
	}
	q.waiting, q.dropped = nil, 0
	if len(records) == 0 {
		close(q.idle)
		q.idle = nil
	}
	return records
}

func (q *Queue) write(r record) {
	defer func() { _ = recover() }() // there is no other logger to report it to
	to := q.to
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
