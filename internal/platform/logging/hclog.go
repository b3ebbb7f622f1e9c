package logging

import (
	"context"
	"io"
	"log/slog"

	"github.com/hashicorp/go-hclog"
)

// NewHCLogger returns an hclog.Logger that writes to logger, for a public configuration that the
// library fills in itself.
func NewHCLogger(logger *slog.Logger) hclog.Logger {
	own := hclog.NewInterceptLogger(&hclog.LoggerOptions{Level: hclog.Off, Output: io.Discard})
	own.RegisterSink(slogSink{logger})
	return own
}

type slogSink struct{ logger *slog.Logger }

// Accept implements [hclog.SinkAdapter].
func (s slogSink) Accept(name string, level hclog.Level, message string, args ...any) {
	to := slog.Level(4 * (level - hclog.Info)) // slog's levels are 4 apart, and Info is 0
	if name != "" {
		args = append([]any{Name(name)}, args...)
	}
	s.logger.Log(context.Background(), to, message, args...)
}
