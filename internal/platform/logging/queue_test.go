package logging

import (
	"bufio"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/platform/async"
)

func TestABlockedLoggerGetsTheNumberOfDroppedRecords(t *testing.T) {
	in, out := io.Pipe()
	q := NewLogger(hclog.New(&hclog.LoggerOptions{Output: out, DisableTime: true}), nil)
	q.With(Name("part")).With("key", 1).Info("first")
	_, _ = in.Read(make([]byte, 1))    // the logger is now blocked in this record
	for range async.QueueMax - 1 + 3 { // the first one still has its place
		q.Debug("below the level")
	}
	q.Flush()
	lines := bufio.NewScanner(in)
	for _, want := range []string{"part: first: key=1", "log records dropped: count=3"} {
		if !lines.Scan() || !strings.HasSuffix(lines.Text(), want) {
			t.Errorf("got %q, want %q", lines.Text(), want)
		}
	}
}

// A sink may want records below the level of its logger.
func TestTheSinksOfALoggerGetAllLevels(t *testing.T) {
	var out strings.Builder
	to := hclog.NewInterceptLogger(&hclog.LoggerOptions{Output: io.Discard, Level: hclog.Error})
	to.RegisterSink(hclog.NewSinkAdapter(
		&hclog.LoggerOptions{Output: &out, Level: hclog.Debug, DisableTime: true}))
	synctest.Test(t, func(*testing.T) { // Flush must not give up on a busy machine
		q := NewLogger(to, nil)
		NewHCLogger(q.Logger).Named("part").Debug("detail", "logger", "own")
		q.Flush()
	})
	if got, want := out.String(), "[DEBUG] part: detail: logger=own\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyANamedLoggerPassesItsNameToTheActorSystem(t *testing.T) {
	var out strings.Builder
	logger := NewHCLogger(slog.New(slog.NewTextHandler(&out, nil)))
	logger.Info("first")
	logger.Named("part").Info("second")
	for _, want := range []string{"msg=first\n", "msg=second logger=part\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, out.String())
		}
	}
}
