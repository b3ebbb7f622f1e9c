package stream

import "time"

const (
	// PartBytesMax limits a part, and WindowBytesMax the parts in flight.
	PartBytesMax, WindowBytesMax = 256 << 10, 32 << 20
	windowBytesMin               = 32 << 10
	// partsPerWindow makes parts small on a slow route, so that each stream shows progress often.
	partsPerWindow = 8

	// A part is late if it takes longer than lateRoundTrips times the shortest round trip, plus
	// some slack. That leaves TCP time for its retransmissions.
	lateRoundTrips = 4
	// A window below smallWindowBytes costs little memory. Its parts may therefore be later
	// (smallWindowSlack) before it shrinks, so that other traffic does not starve the stream.
	smallWindowBytes             = 2 << 20
	smallWindowSlack, largeSlack = time.Second, 200 * time.Millisecond
)

// A Window limits the bytes of a stream that have not reached their consumer. It doubles in each
// round trip until parts begin to wait for the link or for the consumer. It thus settles at a few
// times the bytes that the route needs in flight, and a slow stream takes little memory.
type Window struct {
	bytes int64
	// shortest is the lowest time that a part has taken. It is valid if hasArrived is true.
	shortest   time.Duration
	hasArrived bool
}

// NewWindow returns a window that begins with the given size.
func NewWindow(bytes int64) Window { return Window{bytes: bytes} }

// Bytes returns the size of the window.
func (w *Window) Bytes() int64 { return w.bytes }

// PartBytes returns the size of the next part.
func (w *Window) PartBytes() int64 { return min(w.bytes/partsPerWindow, PartBytesMax) }

// OnConsumed adjusts the window after a part has reached its consumer. took is the time since the
// part was requested or sent.
func (w *Window) OnConsumed(bytes int64, took time.Duration) {
	if !w.hasArrived || took < w.shortest {
		w.shortest, w.hasArrived = took, true
	}
	slack := largeSlack
	if w.bytes < smallWindowBytes {
		slack = smallWindowSlack
	}
	if took > lateRoundTrips*w.shortest+slack {
		w.Shrink(bytes / 2)
	} else {
		w.bytes = min(w.bytes+bytes, WindowBytesMax)
	}
}

// Shrink makes the window smaller.
func (w *Window) Shrink(bytes int64) { w.bytes = max(w.bytes-bytes, windowBytesMin) }
