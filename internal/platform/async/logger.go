package async

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// LevelTrace is the log level at which each message between members is logged.
const LevelTrace = slog.LevelDebug - 4

// A Logger is a slog.Logger whose handler runs in a Queue, so it neither blocks nor panics.
// Members, clients, stores and connections all log through one. The loggers that With
// derives share its queue. It is safe for concurrent use.
type Logger struct {
	*slog.Logger
	// to is the handler behind the queue.
	to    slog.Handler
	queue Queue[slog.Record]
}

// NewLogger returns a logger that writes to the handler to. Panics of the handler are logged to the
// actor system's logger. onDrop and goFunc set the fields OnDrop and Go of the logger's [Queue].
func NewLogger(
	to slog.Handler, system *actor.ActorSystem, onDrop func(), goFunc func(func()),
) *Logger {
	l := &Logger{to: to, queue: Queue[slog.Record]{
		Deliver: func(r slog.Record) {
			if ctx := context.Background(); to.Enabled(ctx, r.Level) {
				_ = to.Handle(ctx, r)
			}
		},
		OnPanic: func(_ slog.Record, reason any) {
			defer func() { _ = recover() }() // the system's logger may panic, too
			system.Logger().Error("raft: the logger panics", "panic", reason)
		},
		Dropped: func(count int) slog.Record {
			r := slog.NewRecord(time.Now(), slog.LevelWarn, "log records dropped", 0)
			r.Add("count", count)
			return r
		},
		OnDrop: onDrop, Go: goFunc,
	}}
	l.Logger = slog.New(queueHandler{to: to, queue: &l.queue})
	return l
}

// A queueHandler passes records to a queue. It adds its attributes to each record, because even the
// WithAttrs of the application's handler may block.
type queueHandler struct {
	to     slog.Handler
	queue  *Queue[slog.Record]
	attrs  []slog.Attr
	forced bool // even if the queue is full
}

// Enabled consults the application's handler only for the levels below Info, whose records are
// frequent.
func (h queueHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo || h.to.Enabled(ctx, level)
}

func (h queueHandler) Handle(_ context.Context, r slog.Record) error {
	if len(h.attrs) > 0 {
		own := r
		r = slog.NewRecord(own.Time, own.Level, own.Message, own.PC)
		r.AddAttrs(h.attrs...)
		for a := range own.Attrs {
			r.AddAttrs(a)
		}
	}
	h.queue.add(r, h.forced)
	return nil
}

func (h queueHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.attrs = slices.Concat(h.attrs, attrs)
	return h
}

// WithGroup ignores the group. The library's records have flat keys.
func (h queueHandler) WithGroup(string) slog.Handler { return h }

// ErrorForced logs an error even if the queue is full.
func (l *Logger) ErrorForced(message string, err error) {
	h := l.Handler().(queueHandler)
	h.forced = true
	slog.New(h).Error(message, "error", err)
}

// IsTrace reports whether messages between members are logged.
func (l *Logger) IsTrace() bool { return l.to.Enabled(context.Background(), LevelTrace) }

// Trace logs a message between members. Check IsTrace first.
func (l *Logger) Trace(message string, args ...any) {
	l.Log(context.Background(), LevelTrace, message, args...)
}

// Len returns the number of waiting records.
func (l *Logger) Len() int { return l.queue.Len() }

// Flush waits until the queued records are logged, unless the handler is blocked. Call it when the
// process may be about to exit.
func (l *Logger) Flush() { l.queue.Flush() }

// Close drops all later records. Records that are already queued are still logged.
func (l *Logger) Close() { l.queue.Close() }
