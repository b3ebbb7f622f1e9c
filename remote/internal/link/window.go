package link

import (
	"math"
	"sync"
	"time"
)

// Turns in the queue do not help against bytes that have left it: the buffers of sockets and
// routers hold seconds of a slow link, and every later message waits behind them. So a writer adds
// marks to its frames, which the other side echoes, and limits the bytes without an echo. The limit
// grows while marks arrive as fast as on the empty route, and shrinks when they are late.
//
// Only the way there counts. Otherwise two systems that flood each other would each take the
// other's queue for a long route, and add its own on top.
//
// A system that is short of CPU reads every mark late, however little is sent. The smallest window
// would then let thousands of groups commit nothing, and their heartbeats would keep the CPU short.
// So such a system echoes the marks as if they had been prompt.
const (
	// queueingMax is the delay that floods may cause, besides a quarter of a round trip.
	queueingMax = 50 * time.Millisecond

	windowBytesMin, windowBytesFirst, windowBytesMax = 8 << 10, 32 << 10, 256 << 20
	// pieceBytesMin limits the number of messages into which entries are split.
	pieceBytesMin = 32 << 10

	// Late marks may also mean that the route has become longer. So it is measured again while
	// there are any, after probeIntervalMin and probeRoundTrips. It is also measured after
	// probeIntervalMax, because the clocks of two systems drift.
	probeRoundTrips                    = 50
	probeIntervalMin, probeIntervalMax = 5 * time.Second, 10 * time.Minute
	// probeMarks are sent one after the other while floods wait. The first one follows all that is
	// on its way, so the second one finds the route empty.
	probeMarks = 2
)

// A lane has the flows of one size. Each lane may fill the window, so a flood does not hold up
// the groups with little to send, and many of those cannot starve it.
type lane int

const (
	lightLane lane = iota
	floodLane
)

// laneBytes has a number for each lane.
type laneBytes [2]int64

func (b laneBytes) sum() int64 { return b[lightLane] + b[floodLane] }

// A mark is a position in each lane of a connection. Its times are in nanoseconds, and each is on
// the clock of its own side.
type mark struct {
	offsets           laneBytes
	sentAt, arrivedAt int64
}

func (c *coder) mark(m *mark) {
	c.size(&m.offsets[lightLane])
	c.size(&m.offsets[floodLane])
	c.size(&m.sentAt)
	c.size(&m.arrivedAt)
}

// A quota is what the next frame may have.
type quota struct {
	// room may be exceeded by the last item of a lane.
	room laneBytes
	// limitsOnlyAnswers is for the control connection, where votes and heartbeats never wait.
	limitsOnlyAnswers bool
	// wholeBytes is the size above which an item is sent in fragments.
	wholeBytes int
	// pieceBytes is the size above which senders split their entries.
	pieceBytes int
	// isDue: a frame is needed even without items.
	isDue bool
}

// noLimit is the quota towards an older system, and that of a connection's last frames.
var noLimit = quota{
	room: laneBytes{math.MaxInt32, math.MaxInt32}, wholeBytes: math.MaxInt, pieceBytes: frameBytes,
}

// A window has the marks of a connection, in both directions. Its reader and its writer use it.
type window struct {
	start time.Time // of this side's clock

	mu sync.Mutex
	// Guarded by mu.

	// bytes is the limit.
	bytes int64
	// Up to sent, items were written, and echoed has the last echo. marked is the sum of the
	// offsets in the last mark.
	sent, echoed laneBytes
	marked       int64
	// promptTransit is the longest transit that is not late. A transit is the time from sentAt to
	// arrivedAt, so it includes the unknown difference between the clocks.
	promptTransit time.Duration
	// roundTrip is that of the empty route, which was last measured at probedAt.
	roundTrip, probedAt time.Duration
	// isDoubtful: that measurement has found a much longer route than the one before, or than none.
	// It may have met a queue of another connection, so it is repeated after probeIntervalMin.
	isDoubtful bool
	// probes is the number of echoes that floods still wait for. isProbing: the mark has been sent.
	probes    int
	isProbing bool

	// received is the other side's last mark. owesEcho: it has not been echoed.
	received mark
	owesEcho bool
	// shortestTransit is that of the other side's marks, after the first one.
	shortestTransit int64
}

func newWindow() *window {
	return &window{start: time.Now(), bytes: windowBytesFirst, probes: probeMarks}
}

// allowance is the delay that floods may cause. It is called with mu held, as is stepBytes.
func (w *window) allowance() time.Duration { return queueingMax + w.roundTrip/4 }

// stepBytes is the part of the window that passes the route in half of the allowance. A larger
// frame would make its own mark late, and leave the route idle until the echo. It has an upper
// bound, so that an echo comes soon even if the route has just become narrow.
func (w *window) stepBytes() int64 {
	share := float64(w.allowance()) / float64(w.allowance()+w.roundTrip)
	return min(int64(float64(w.bytes)*share/2), frameBytes)
}

// quota returns that of the next frame.
func (w *window) quota() quota {
	w.mu.Lock()
	defer w.mu.Unlock()
	limits, step := laneBytes{w.bytes, w.bytes}, w.stepBytes()
	if w.probes > 0 {
		limits = laneBytes{lightLane: windowBytesMin}
	}
	q := quota{
		wholeBytes: int(w.bytes), pieceBytes: int(max(step, pieceBytesMin)),
		isDue: w.owesEcho || w.needsMark(),
	}
	for l, limit := range limits {
		q.room[l] = min(step, limit-(w.sent[l]-w.echoed[l]), math.MaxInt32)
	}
	return q
}

// needsMark is called with mu held.
func (w *window) needsMark() bool {
	if w.probes > 0 {
		return !w.isProbing
	}
	return w.sent.sum()-w.marked >= w.stepBytes()/2
}

// finishFrame counts the items of a frame, and adds the echo and the mark that are due.
func (w *window) finishFrame(f *coder, used laneBytes) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.owesEcho {
		w.owesEcho = false
		f.encodePart(partEcho, func() { f.mark(&w.received) })
	}
	w.sent[lightLane] += used[lightLane]
	if w.sent[floodLane] += used[floodLane]; !w.needsMark() {
		return
	}
	w.sent[lightLane]++ // so each mark has a position of its own
	w.marked, w.isProbing = w.sent.sum(), w.probes > 0
	m := mark{offsets: w.sent, sentAt: int64(time.Since(w.start))}
	f.encodePart(partMark, func() { f.mark(&m) })
}

func (w *window) onMark(m mark, isShortOfCPU bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	m.arrivedAt = int64(time.Since(w.start))
	if transit := m.arrivedAt - m.sentAt; w.received == (mark{}) || transit < w.shortestTransit {
		w.shortestTransit = transit
	}
	if isShortOfCPU {
		m.arrivedAt = m.sentAt + w.shortestTransit
	}
	w.received, w.owesEcho = m, true
}

// onEcho adjusts the limit by the bytes that have arrived. On an empty route it doubles in a round
// trip, and it grows more slowly as the delay nears the allowance. onEcho reports whether the route
// is to be measured again.
func (w *window) onEcho(m mark) (needsProbe bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	arrived := m.offsets.sum() - w.echoed.sum()
	if arrived <= 0 || m.offsets.sum() > w.marked {
		return false
	}
	now := time.Since(w.start)
	transit, roundTrip := time.Duration(m.arrivedAt-m.sentAt), max(1, now-time.Duration(m.sentAt))
	inFlight := w.sent.sum() - w.echoed.sum()
	w.echoed = m.offsets
	if w.isProbing && m.offsets.sum() == w.marked {
		if w.probes, w.isProbing = w.probes-1, false; w.probes == 0 {
			w.isDoubtful = roundTrip > w.roundTrip+w.allowance()
			w.roundTrip, w.probedAt = roundTrip, now
			w.promptTransit = transit + w.allowance()
		}
		return false
	}
	if w.probes > 0 {
		return false
	}
	w.promptTransit = min(w.promptTransit, transit+w.allowance())
	late := transit - w.promptTransit
	if late > 0 {
		lateShare := min(1, float64(late)/float64(roundTrip))
		w.bytes -= int64(float64(arrived) * lateShare)
		// If a link has become narrow, such steps would take many seconds. So the limit falls to
		// twice the bytes that the route can carry in time.
		if lateShare > 0.5 {
			w.bytes = min(w.bytes, int64(2*float64(inFlight)*(1-lateShare)))
		}
		w.bytes = max(w.bytes, windowBytesMin)
	} else if inFlight >= w.bytes/2 {
		gain := float64(arrived) * float64(-late) / float64(w.allowance())
		w.bytes = min(w.bytes+int64(gain), windowBytesMax)
	}
	return now-w.probedAt > w.probeInterval(late > 0)
}

// probeInterval is called with mu held.
func (w *window) probeInterval(isLate bool) time.Duration {
	switch {
	case w.isDoubtful:
		return probeIntervalMin
	case isLate:
		return max(probeIntervalMin, probeRoundTrips*w.roundTrip)
	}
	return probeIntervalMax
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
