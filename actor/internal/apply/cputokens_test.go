package apply

import (
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// writeSnapshot writes a snapshot whose state machine works for some pieces, with a write after
// each.
func writeSnapshot(t *testing.T, tokens cpuTokens, disk time.Duration, pieces int, work func()) {
	w := &errorRecordingWriter{
		to: slowDisk{disk}, isStopping: new(atomic.Bool), token: tokenHolder{tokens: tokens},
		pacer: newPacer(new(atomic.Uint64), new(atomic.Bool)),
	}
	_, err := w.fill(false, func(w io.Writer) (err error) {
		for k := 0; k < pieces && err == nil; k++ {
			work()
			_, err = w.Write(make([]byte, smallWriteBytes))
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

func TestOnlySnapshotsWithATokenWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tokens := make(cpuTokens, 2)
		var working atomic.Int64
		var snapshots sync.WaitGroup
		for range 100 {
			snapshots.Go(func() {
				writeSnapshot(t, tokens, 0, 10, func() {
					if n := working.Add(1); n > 2 {
						t.Errorf("%d state machines work at once", n)
					}
					time.Sleep(tokenLease / 2)
					working.Add(-1)
				})
			})
		}
		if snapshots.Wait(); len(tokens) > 0 {
			t.Errorf("%d tokens are lost", len(tokens))
		}
	})
}

func TestASnapshotThatHangsDelaysOthersOnlyForALease(t *testing.T) {
	for name, c := range map[string]struct{ work, disk, want time.Duration }{
		"in the state machine": {work: time.Hour, want: tokenLease},
		"in a write":           {disk: time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			tokens := make(cpuTokens, 1)
			var hanging sync.WaitGroup
			hanging.Go(func() { writeSnapshot(t, tokens, c.disk, 1, func() { time.Sleep(c.work) }) })
			start := time.Now()
			time.Sleep(time.Nanosecond)
			writeSnapshot(t, tokens, 0, 10, func() {})
			if got := time.Since(start); got != max(c.want, time.Nanosecond) {
				t.Errorf("%s: the other snapshot took %v, want %v", name, got, c.want)
			}
			if hanging.Wait(); len(tokens) > 0 {
				t.Errorf("%s: the token is lost", name)
			}
		})
	}
}
