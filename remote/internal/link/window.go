package link

import (
	"math"
	"sync"
	"time"
)

// Turns in the queue do not help against bytes that have left it: the buffers of sockets and
// routers hold seconds of a slow link, and every later message waits behind them. So a writer adds
// marks to its frames, which the other side echoes, and limits the bytes without an echo. The
// limit grows while echoes are prompt, and shrinks when they are late.
const (
	// queueingMax is the delay that floods may cause, besides a quarter of a round trip.
	queueingMax = 50 * time.Millisecond

	windowBytesMin, windowBytesFirst, windowBytesMax = 32 << 10, 128 << 10, 256 << 20
	// probeInterval is the least time between two measurements of an empty connection.
	probeInterval = 2 * time.Second
)

// A mark is a position in the stream of a connection, and the time at which it was written.
type mark struct{ offset, nanoseconds int64 }

func (c *coder) mark(m *mark) {
	c.size(&m.offset)
	c.size(&m.nanoseconds)
}

// A window has the marks of a connection, in both directions. Its reader and its writer use it.
// Without an echo, as from an older system, it limits nothing.
type window struct {
	mu sync.Mutex
	// Guarded by mu.

	// start is the time of the first mark. Times count from there.
	start time.Time
	// bytes is the limit, or zero before the first echo.
	bytes int64
	// These are offsets: up to sent, frames were written; marked has the last mark, and echoed the
	// last echo.
	sent, marked, echoed int64
	// roundTrip is that of the empty connection, which was last measured at probedAt.
	roundTrip, probedAt time.Duration
	probe               probeState

	// received is the other side's last mark. owesEcho: it has not been echoed.
	received mark
	owesEcho bool
}

// A probeState is the progress of a measurement of the empty connection. Late echoes with the
// smallest window may mean that the route has become longer.
type probeState uint8

const (
	probeDue probeState = iota // when all marks have their echoes
	probeSent
	probeDone
)

// room returns the bytes that floods may send now, and the size above which to split messages.
// isDue reports whether a frame is needed even without items.
func (w *window) room(isShared bool) (floodBytes, pieceBytes int, isDue bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	isDue = w.owesEcho || isShared && w.needsMark()
	switch {
	case !isShared:
		return math.MaxInt, 0, isDue
	case w.bytes == 0 && w.probe == probeSent:
		return math.MaxInt, frameBytes, isDue
	case w.probe == probeDone:
		floodBytes = int(max(0, w.bytes-(w.sent-w.echoed)))
	}
	return floodBytes, int(max(w.bytes/2, windowBytesMin)), isDue
}

// needsMark is called with mu held.
func (w *window) needsMark() bool {
	if w.probe == probeDone {
		return w.sent-w.marked >= w.bytes/4
	}
	return w.probe == probeDue && w.echoed == w.marked
}

// finishFrame adds the echo and the mark that are due to a frame, and counts its items.
func (w *window) finishFrame(f *coder, itemsBytes int, isShared bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.owesEcho {
		w.owesEcho = false
		f.encodePart(partEcho, func() { f.mark(&w.received) })
	}
	if !isShared {
		return
	}
	w.sent += int64(itemsBytes)
	if !w.needsMark() {
		return
	}
	if w.start.IsZero() {
		w.start = time.Now()
	}
	if w.probe == probeDue {
		w.probe = probeSent
	}
	w.marked = w.sent
	m := mark{w.sent, int64(time.Since(w.start))}
	f.encodePart(partMark, func() { f.mark(&m) })
}

func (w *window) onMark(m mark) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.received, w.owesEcho = m, true
}

// onEcho adjusts the limit by the bytes that have arrived: it doubles in a round trip at most.
func (w *window) onEcho(m mark) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.start.IsZero() || m.offset < w.echoed || m.offset > w.marked {
		return
	}
	now := time.Since(w.start)
	took := max(0, now-time.Duration(m.nanoseconds))
	arrived, wasUsed := m.offset-w.echoed, w.sent-w.echoed >= w.bytes/2
	w.echoed, w.roundTrip = m.offset, min(w.roundTrip, took)
	switch target := w.roundTrip + w.roundTrip/4 + queueingMax; {
	case w.probe == probeSent:
		w.probe, w.roundTrip, w.probedAt = probeDone, took, now
		if w.bytes == 0 {
			w.bytes = windowBytesFirst
		}
	case took <= target && wasUsed:
		w.bytes = min(w.bytes+arrived, windowBytesMax)
	case took <= target:
	case w.bytes > windowBytesMin:
		excess := float64(arrived) * float64(took-target) / float64(took)
		w.bytes = max(w.bytes-int64(excess), windowBytesMin)
	case now-w.probedAt > probeInterval:
		w.probe = probeDue
	}
}
