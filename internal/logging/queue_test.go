package logging

import (
	"bufio"
	"io"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/async"
)

func TestABlockedLoggerGetsTheNumberOfDroppedRecords(t *testing.T) {
	in, out := io.Pipe()
	q := NewQueue(hclog.New(&hclog.LoggerOptions{Output: out, DisableTime: true}), nil)
	q.Named("part").With("key", 1).Info("first")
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
