package producttest

import (
	"log/slog"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proctest"
)

// The limit belongs to the whole process, so the test cannot be parallel.
func TestAHeapNearTheLimitGetsOneWarningAndANoteAndRefusesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log proctest.Log
		system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
			return slog.New(slog.NewTextHandler(&log, nil))
		}))
		// Proto.Actor's log of dead letters ends after a pause.
		t.Cleanup(func() { time.Sleep(time.Minute) })
		v := closing(t)(raftactor.Open(system, "sum", raftactor.Options{}, addUp))
		expectNotes := func(limitBytes int64, want int) {
			t.Helper()
			defer debug.SetMemoryLimit(debug.SetMemoryLimit(limitBytes))
			runtime.GC()
			time.Sleep(11 * time.Second)
			add(t, v, 1)
			must(t, v.Health(patient(t)))
			s, err := v.Status(patient(t))
			must(t, err)
			if len(s.Notes) != want {
				t.Errorf("a limit of %d bytes: got the notes %q, want %d", limitBytes, s.Notes, want)
			}
		}
		expectNotes(1<<20, 1)
		expectNotes(1<<40, 0)
		if got := strings.Count(log.String(), "memory limit of 1 MiB"); got != 1 {
			t.Errorf("got %d warnings, want 1:\n%s", got, log.String())
		}
	})
}
