package apply

import (
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A slowDisk takes time that is no work of the machine.
type slowDisk struct{ delay time.Duration }

func (d slowDisk) Write(p []byte) (int, error) {
	time.Sleep(d.delay)
	return io.Discard.Write(p)
}

func TestASnapshotPausesOnlyBesideCommands(t *testing.T) {
	const pieces, ms = 100, time.Millisecond
	for name, c := range map[string]struct {
		work, disk time.Duration
		commands   uint64 // for each piece
		isAwaited  bool
		wantPauses time.Duration
	}{
		"no commands":  {work: ms},
		"commands":     {work: ms, commands: 1, wantPauses: pieces * pauseFactor * ms},
		"short pieces": {work: ms / 10, commands: 1, wantPauses: pieces * pauseFactor * ms / 10},
		"long pieces":  {work: time.Second, commands: 1, wantPauses: pieces * pauseMax},
		"a request":    {work: ms, commands: 1, isAwaited: true},
		"a slow disk":  {disk: time.Second, commands: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var applied atomic.Uint64
			var isAwaited atomic.Bool
			isAwaited.Store(c.isAwaited)
			w := &errorRecordingWriter{
				to: slowDisk{c.disk}, isStopping: new(atomic.Bool),
				pacer: newPacer(&applied, &isAwaited), token: tokenHolder{tokens: make(cpuTokens, 1)},
			}
			start := time.Now()
			for range pieces {
				time.Sleep(c.work)
				applied.Add(c.commands)
				if _, err := w.Write([]byte("piece")); err != nil {
					t.Fatal(err)
				}
			}
			if got := time.Since(start) - pieces*(c.work+c.disk); got != c.wantPauses {
				t.Errorf("%s: got pauses of %v, want %v", name, got, c.wantPauses)
			}
		})
	}
}
