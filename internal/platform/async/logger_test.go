package async

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
)

// A lockedHandler wants warnings and errors. Each of its methods waits until it is unlocked.
type lockedHandler struct {
	slog.Handler
	unlocked chan struct{}
	messages []string
}

func (h *lockedHandler) Enabled(_ context.Context, level slog.Level) bool {
	<-h.unlocked
	return level >= slog.LevelWarn
}

func (h *lockedHandler) Handle(_ context.Context, r slog.Record) error {
	<-h.unlocked
	h.messages = append(h.messages, r.Message)
	return nil
}

func TestALoggerDoesNotWaitForTheLevelOfItsHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &lockedHandler{unlocked: make(chan struct{})}
		l := NewLogger(h, nil, nil, nil)
		l.Info("below the level")
		l.Error("wanted")
		close(h.unlocked)
		l.Flush()
		if want := []string{"wanted"}; !slices.Equal(h.messages, want) {
			t.Errorf("got %q, want %q", h.messages, want)
		}
	})
}
