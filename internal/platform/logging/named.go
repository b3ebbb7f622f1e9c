package logging

import (
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"
)

// NamedHandler returns a handler with a name and attributes. It writes to the configured logger or,
// if that is nil, to the actor system's logger.
func NamedHandler(
	configured hclog.Logger, system *actor.ActorSystem, name string, attributes ...any,
) slog.Handler {
	if configured != nil {
		return NewHandler(configured.Named(name).With(attributes...))
	}
	return system.Logger().With("logger", name).With(attributes...).Handler()
}

// Name returns the attribute that names a logger of [NewLogger]. An hclog.Logger behind the queue
// gets it as its name.
func Name(name string) slog.Attr { return slog.Any("logger", loggerName(name)) }

// A loggerName is a string for all handlers except [hclogHandler], which recognizes the type.
type loggerName string

// LogValue implements [slog.LogValuer].
func (n loggerName) LogValue() slog.Value { return slog.StringValue(string(n)) }
