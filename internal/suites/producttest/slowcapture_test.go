package producttest

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

// A delayedCodec takes as long as a large state would.
type delayedCodec struct{ delay atomic.Int64 }

func (c *delayedCodec) Marshal(v any) ([]byte, error) {
	time.Sleep(time.Duration(c.delay.Load()))
	return json.Marshal(v)
}

func (*delayedCodec) Unmarshal(data []byte, v any) error { return json.Unmarshal(data, v) }

func TestASlowCaptureIsNotedWhileItLasts(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, codec := w.Processes(3), &delayedCodec{}
		for _, one := range p {
			one.Options.Codec, one.Options.DeterministicCodec = codec, true
		}
		values := openSum(t, p...)
		expectNotes := func(want int) {
			t.Helper()
			for _, v := range values {
				s := statusOf(t, v)
				got := strings.Count(fmt.Sprint(s.Notes), "raftactor.Map")
				if got != want || len(s.Problems) > 0 {
					t.Errorf("got the notes %q and the problems %v, want %d and none", s.Notes,
						s.Problems, want)
				}
			}
		}
		codec.delay.Store(int64(110 * time.Millisecond))
		drift(t, values[0])
		expectNotes(1)
		codec.delay.Store(int64(90 * time.Millisecond))
		for _, v := range values {
			must(t, v.Snapshot(patient(t)))
		}
		expectNotes(0)
	})
}
