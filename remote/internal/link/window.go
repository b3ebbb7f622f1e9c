package link

import (
	"math"
	"sync"
	"time"
)

// Turns in the queue do not help against bytes that have left it: the buffers of sockets and
// routers hold seconds of a slow link, and every later message waits behind them. So a writer adds
// marks to a flood, which the other side echoes, and limits the bytes without an echo. The limit
// grows while marks arrive as fast as on the empty route, and shrinks when they are late.
//
// Only the way there counts. Otherwise two systems that flood each other would each take the
// other's queue for a long route, and add its own on top.
const (
	// queueingMax is the delay that floods may cause, besides a quarter of a round trip.
	queueingMax = 50 * time.Millisecond

	windowBytesMin, windowBytesFirst, windowBytesMax = lightBytes, 32 << 10, 256 << 20
	// pieceBytesMin limits the number of messages into which entries are split.
	pieceBytesMin = 32 << 10

	// Late marks with the smallest window may mean that the route has become longer. It is measured
	// again then, after probeIntervalMin. It is also measured after probeIntervalMax, because the
	// clocks of two systems drift.
	probeIntervalMin, probeIntervalMax = 5 * time.Second, 10 * time.Minute
	// probeMarks are sent one after the other while floods wait. The first one follows all that is
	// on its way, so the second one finds the route empty.
	probeMarks = 2
)

// A mark is a position in the floods of a connection. Its times are in nanoseconds, and each is on
// the clock of its own side.
type mark struct{ offset, sentAt, arrivedAt int64 }

func (c *coder) mark(m *mark) {
	c.size(&m.offset)
	c.size(&m.sentAt)
	c.size(&m.arrivedAt)
}

// A quota is what the next frame may have.
type quota struct {
	// floodBytes is the room for floods. Their last item may exceed it.
	floodBytes int
	// wholeBytes is the size above which an item is sent in fragments.
	wholeBytes int
	// pieceBytes is the size above which senders split their entries, or zero.
	pieceBytes int
	// isDue: a frame is needed even without items.
	isDue bool
}

// A window has the marks of a connection, in both directions. Its reader and its writer use it.
type window struct {
	start time.Time // of this side's clock

	mu sync.Mutex
	// Guarded by mu.

	// bytes is the limit.
	bytes int64
	// These are offsets: up to sent, floods were written; marked has the last mark, and echoed the
	// last echo.
	sent, marked, echoed int64
	// promptTransit is the longest transit that is not late. A transit is the time from sentAt to
	// arrivedAt, so it includes the unknown difference between the clocks.
	promptTransit time.Duration
	// roundTrip is that of the empty route, which was last measured at probedAt.
	roundTrip, probedAt time.Duration
	// probes is the number of echoes that floods still wait for. isProbing: the mark has been sent.
	probes    int
	isProbing bool

	// received is the other side's last mark. owesEcho: it has not been echoed.
	received mark
	owesEcho bool
}

func newWindow() *window {
	return &window{start: time.Now(), bytes: windowBytesFirst, probes: probeMarks}
}

// allowance is the delay that floods may cause. It is called with mu held, as is stepBytes.
func (w *window) allowance() time.Duration { return queueingMax + w.roundTrip/4 }

// stepBytes is the part of the window that passes the route in half of the allowance. A larger
// frame would make its own mark late, and leave the route idle until the echo.
func (w *window) stepBytes() int64 {
	share := float64(w.allowance()) / float64(w.allowance()+w.roundTrip)
	return int64(float64(w.bytes) * share / 2)
}

// quota returns that of the next frame.
func (w *window) quota(isLimited bool) quota {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !isLimited {
		return quota{floodBytes: math.MaxInt, wholeBytes: math.MaxInt, isDue: w.owesEcho}
	}
	q := quota{
		wholeBytes: int(w.bytes), pieceBytes: int(max(w.stepBytes(), pieceBytesMin)),
		isDue: w.owesEcho || w.needsMark(),
	}
	if w.probes == 0 {
		q.floodBytes = int(max(0, min(w.stepBytes(), w.bytes-(w.sent-w.echoed))))
	}
	return q
}

// needsMark is called with mu held.
func (w *window) needsMark() bool {
	if w.probes > 0 {
		return !w.isProbing
	}
	return w.sent-w.marked >= w.stepBytes()/2
}

// finishFrame counts the floods of a frame, and adds the echo and the mark that are due.
func (w *window) finishFrame(f *coder, floodBytes int, isLimited bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.owesEcho {
		w.owesEcho = false
		f.encodePart(partEcho, func() { f.mark(&w.received) })
	}
	if !isLimited {
		return
	}
	if w.sent += int64(floodBytes); !w.needsMark() {
		return
	}
	w.sent++ // so each mark has an offset of its own
	w.marked, w.isProbing = w.sent, w.probes > 0
	m := mark{offset: w.sent, sentAt: int64(time.Since(w.start))}
	f.encodePart(partMark, func() { f.mark(&m) })
}

func (w *window) onMark(m mark) {
	w.mu.Lock()
	defer w.mu.Unlock()
	m.arrivedAt = int64(time.Since(w.start))
	w.received, w.owesEcho = m, true
}

// onEcho adjusts the limit by the bytes that have arrived: it doubles in a round trip at most. It
// reports whether the route is to be measured again.
func (w *window) onEcho(m mark) (needsProbe bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if m.offset <= w.echoed || m.offset > w.marked {
		return false
	}
	now := time.Since(w.start)
	transit, roundTrip := time.Duration(m.arrivedAt-m.sentAt), max(1, now-time.Duration(m.sentAt))
	arrived, wasUsed := m.offset-w.echoed, w.sent-w.echoed >= w.bytes/2
	w.echoed = m.offset
	if w.isProbing && m.offset == w.marked {
		w.probes, w.isProbing, w.probedAt = w.probes-1, false, now
		w.roundTrip = roundTrip
		w.promptTransit = transit + w.allowance()
		return false
	}
	if w.probes > 0 {
		return false
	}
	w.promptTransit = min(w.promptTransit, transit+w.allowance())
	switch late := transit - w.promptTransit; {
	case late <= 0 && wasUsed:
		w.bytes = min(w.bytes+arrived, windowBytesMax)
	case late <= 0:
	case w.bytes > windowBytesMin:
		excess := float64(arrived) * min(1, float64(late)/float64(roundTrip))
		w.bytes = max(w.bytes-int64(excess), windowBytesMin)
	default:
		return now-w.probedAt > probeIntervalMin
	}
	return now-w.probedAt > probeIntervalMax
}

func (w *window) startProbe() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.probes, w.isProbing = probeMarks, false
}

// probeRoute has all connections to a process measure the route at once. One alone would take the
// floods of the others for a long route.
func (t *Transport) probeRoute(process uint64) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for c := range t.conns {
		if c.remote.process == process {
			c.window.startProbe()
			c.queue.notify()
		}
	}
}
