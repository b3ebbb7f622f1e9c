package logging

import (
	"context"
	"log/slog"
	"time"

	"github.com/hashicorp/go-hclog"
)

// NewHandler returns a slog.Handler that logs to an hclog.Logger.
func NewHandler(logger hclog.Logger) slog.Handler { return &hclogHandler{logger: logger} }

// hclogHandler implements slog.Handler. It is immutable.
type hclogHandler struct {
	logger hclog.Logger // with the attributes
	prefix string       // the names of the open groups, each followed by a dot
}

// loggedLate is the delay beyond which a record's original time is added to it as an attribute.
const loggedLate = time.Second

// Enabled reports whether the hclog.Logger logs the level.
func (h *hclogHandler) Enabled(_ context.Context, level slog.Level) bool {
	switch hclogLevel(level) {
	case hclog.Trace:
		return h.logger.IsTrace()
	case hclog.Debug:
		return h.logger.IsDebug()
	case hclog.Info:
		return h.logger.IsInfo()
	case hclog.Warn:
		return h.logger.IsWarn()
	default:
		return h.logger.IsError()
	}
}

func (h *hclogHandler) Handle(_ context.Context, r slog.Record) error {
	to, args := h.logger, make([]any, 0, 2*r.NumAttrs()+2)
	r.Attrs(func(a slog.Attr) bool {
		if name, isName := a.Value.Any().(loggerName); !isName {
			args = appendAttr(args, h.prefix, a)
		} else if name != "" {
			to = to.Named(string(name))
		}
		return true
	})
	if !r.Time.IsZero() && time.Since(r.Time) >= loggedLate {
		args = append(args, "logged-at", r.Time)
	}
	// Call the method of the level instead of Log, because a logger that embeds another logger may
	// override only those methods.
	switch hclogLevel(r.Level) {
	case hclog.Trace:
		to.Trace(r.Message, args...)
	case hclog.Debug:
		to.Debug(r.Message, args...)
	case hclog.Info:
		to.Info(r.Message, args...)
	case hclog.Warn:
		to.Warn(r.Message, args...)
	default:
		to.Error(r.Message, args...)
	}
	return nil
}

func (h *hclogHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	var args []any
	for _, a := range attrs {
		args = appendAttr(args, h.prefix, a)
	}
	return &hclogHandler{logger: h.logger.With(args...), prefix: h.prefix}
}

func (h *hclogHandler) WithGroup(name string) slog.Handler {
	if name == "" {
		return h
	}
	return &hclogHandler{logger: h.logger, prefix: h.prefix + name + "."}
}

// appendAttr appends an attribute as a key and a value. A group becomes its attributes.
func appendAttr(args []any, prefix string, a slog.Attr) []any {
	a.Value = a.Value.Resolve()
	switch {
	case a.Value.Kind() == slog.KindGroup:
		if a.Key != "" {
			prefix += a.Key + "."
		}
		for _, member := range a.Value.Group() {
			args = appendAttr(args, prefix, member)
		}
	case !a.Equal(slog.Attr{}):
		args = append(args, prefix+a.Key, a.Value.Any())
	}
	return args
}

// hclogLevel returns hclog's level. The levels of slog are 4 apart, and Info is 0.
func hclogLevel(level slog.Level) hclog.Level {
	return min(max(hclog.Info+hclog.Level(level>>2), hclog.Trace), hclog.Error)
}
