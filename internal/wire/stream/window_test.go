package stream

import (
	"testing"
	"time"
)

func TestAWindowFillsItsRouteWithLittleMemory(t *testing.T) {
	for name, c := range map[string]struct {
		bytesPerSecond int64
		roundTrip      time.Duration
		bytesMax       int64
	}{
		"narrow":    {32 << 10, 10 * time.Millisecond, 128 << 10},
		"long":      {12 << 20, 300 * time.Millisecond, 24 << 20},
		"slow disk": {20 << 20, 0, 6 << 20},
		"fast":      {1 << 30, time.Millisecond, WindowBytesMax},
	} {
		w := NewWindow(firstWindowBytes)
		for range 2000 {
			queued := time.Duration(w.Bytes()) * time.Second / time.Duration(c.bytesPerSecond)
			w.OnConsumed(w.PartBytes(), max(queued, c.roundTrip))
			w.OnConsumed(0, c.roundTrip)
		}
		needed := 2 * c.bytesPerSecond * int64(c.roundTrip) / int64(time.Second)
		if got := w.Bytes(); got < needed || got > c.bytesMax {
			t.Errorf("%s: got %d bytes, want %d to %d", name, got, needed, c.bytesMax)
		}
	}
}
