package producttest

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// countRecords counts the log records that contain a text.
func countRecords(w *simtest.World, text string) *atomic.Int64 {
	count := new(atomic.Int64)
	w.OnLogRecord(func(record string) {
		if strings.Contains(record, text) {
			count.Add(1)
		}
	})
	return count
}

func TestRequestsWithoutASubscriberAreDeadLettersAndCauseOneWarning(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		warnings, p := countRecords(w, "ctx.Request"), w.Processes(1)[0]
		member := openSum(t, p)[0].PID()
		var deadLetters atomic.Int64
		p.System.EventStream.Subscribe(func(event any) {
			if _, ok := event.(*actor.DeadLetterEvent); ok {
				deadLetters.Add(1)
			}
		})
		p.System.Root.Send(member, &raft.Subscribe{})
		p.System.Root.Send(member, &raft.GrantCredit{UpTo: 2048})
		p.System.Root.Send(member, &raft.Unsubscribe{})
		time.Sleep(time.Second)
		if deadLetters.Load() != 3 || warnings.Load() != 1 {
			t.Errorf("got %d dead letters and %d warnings, want 3 and 1",
				deadLetters.Load(), warnings.Load())
		}
	})
}
