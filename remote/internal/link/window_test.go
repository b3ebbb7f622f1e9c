package link

import (
	"testing"
	"testing/synctest"
	"time"
)

// A bufferedRoute has an unlimited buffer before a narrow link.
type bufferedRoute struct {
	bytesPerSecond int
	// roundTrip is the time without a backlog, and tcpRoundTrip the one that TCP reports.
	roundTrip, tcpRoundTrip time.Duration
	// readEvery is the time between two turns of the receiver, which then echoes its latest mark.
	readEvery time.Duration
}

func (r bufferedRoute) RoundTrip() time.Duration { return r.tcpRoundTrip }

// flood keeps up to 4 MiB in flight for 20 s. It returns the longest backlog in the second half, and
// the share of the bandwidth that the flood has got.
func (r bufferedRoute) flood(w *window, groups ...string) (backlog time.Duration, share float64) {
	const inflightBytes, frame, total = 4 << 20, markBytes, 20 * time.Second
	var items []item
	for _, group := range groups {
		items = append(items, item{answeredGroup: group})
	}
	type transit struct {
		mark
		arrivesAt time.Duration
	}
	var inflight []transit
	var free time.Duration
	arrived := 0
	for now := time.Duration(0); now < total; now += time.Millisecond {
		var latest mark
		for len(inflight) > 0 && inflight[0].arrivesAt <= now.Truncate(r.readEvery) {
			latest, inflight, arrived = inflight[0].mark, inflight[1:], arrived+frame
		}
		w.onEcho(latest)
		for len(inflight)*frame < inflightBytes && !w.limit(quota{laneBytes: frame}).holdsFloods {
			m, _ := w.onFrame(items, frame)
			free = max(free, now) + frame*time.Second/time.Duration(r.bytesPerSecond)
			inflight = append(inflight, transit{m, free + r.roundTrip})
		}
		if now > total/2 {
			backlog = max(backlog, free-now)
		}
		time.Sleep(time.Millisecond)
	}
	return backlog, float64(arrived) / total.Seconds() / float64(r.bytesPerSecond)
}

func (r bufferedRoute) newWindow() *window {
	return &window{socket: r, start: time.Now(), shortest: r.roundTrip}
}

func TestAWindowKeepsTheBacklogOutOfAProxy(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		route      bufferedRoute
		backlogMax time.Duration
	}{
		"near":    {bufferedRoute{bytesPerSecond: 1e6, roundTrip: ms}, 150 * ms},
		"fast":    {bufferedRoute{bytesPerSecond: 1e7, roundTrip: ms}, 150 * ms},
		"distant": {bufferedRoute{bytesPerSecond: 1e6, roundTrip: 80 * ms}, 750 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			backlog, share := test.route.flood(test.route.newWindow(), "a", "b")
			if backlog > test.backlogMax || share < 0.95 {
				t.Errorf("%s: got a backlog of %v and %.2f of the bandwidth, want %v and all",
					name, backlog, share, test.backlogMax)
			}
		})
	}
}

func TestNoOtherDelayLeadsToAWindow(t *testing.T) {
	two := []string{"a", "b"}
	for name, test := range map[string]struct {
		route  bufferedRoute
		groups []string
	}{
		"one group":        {bufferedRoute{bytesPerSecond: 1e6}, two[:1]},
		"a router's queue": {bufferedRoute{bytesPerSecond: 1e7, tcpRoundTrip: time.Second / 3}, two},
		"a busy receiver":  {bufferedRoute{bytesPerSecond: 1e8, readEvery: time.Second / 2}, two},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := test.route.newWindow()
			if test.route.flood(w, test.groups...); w.bytesMax != 0 {
				t.Errorf("%s: got a window of %d bytes, want none", name, w.bytesMax)
			}
		})
	}
}

func TestAWindowGrowsWithTheBandwidth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		route := bufferedRoute{bytesPerSecond: 1e7, roundTrip: 80 * time.Millisecond}
		w := route.newWindow()
		w.bytesMax = windowBytesMin
		if _, share := route.flood(w, "a", "b"); share < 0.95 {
			t.Errorf("got %.2f of the bandwidth, want all", share)
		}
	})
}

func TestAFullWindowHoldsOnlyFloodsUntilTheirEcho(t *testing.T) {
	c := &conn{t: new(Transport), queue: newQueue(1 << 20), window: bufferedRoute{}.newWindow()}
	c.remote = hello{frameBytesMax: FrameBytesMin}
	c.window.bytesMax = windowBytesMin
	w, peer := writer{conn: c, pace: newPace(nil)}, &conn{t: c.t, queue: newQueue(1)}
	send := func(group string, count, bytes int) (sentBytes int) {
		for range count {
			a := &answer{data: make([]byte, bytes)}
			c.queue.put(item{answer: a, answeredGroup: group, bytes: bytes}, true)
		}
		before := c.queue.size()
		for f := w.nextFrame(); f != nil; f = w.nextFrame() {
			passParts(f, partMark, peer)
		}
		return before - c.queue.size()
	}
	send("small", 1, 10)
	if got := send("bulk", 32, 8<<10); got != windowBytesMin {
		t.Fatalf("the flood has sent %d bytes, want %d", got, windowBytesMin)
	}
	if got := send("small", 1, 10); got != 10 {
		t.Errorf("beside the flood, %d bytes were sent, want 10", got)
	}
	<-c.queue.wake
	passParts((&writer{conn: peer}).nextFrame(), partEcho, c)
	if len(c.queue.wake) == 0 || send("bulk", 0, 0) < windowBytesMin {
		t.Error("the flood does not go on after its echo")
	}
}

// passParts has a connection receive the parts of one kind in a frame.
func passParts(frame *coder, wanted uint8, to *conn) {
	f := &coder{decodes: true, data: frame.data[prefixBytes:]}
	f.decodeParts(func(kind uint8) {
		if kind == wanted {
			to.handle(f, kind)
		}
	})
}

func TestOnlyTheEchoOfAnOpenMarkMovesAWindow(t *testing.T) {
	w := bufferedRoute{}.newWindow()
	w.confirmed, w.marked, w.sent = markBytes, 2*markBytes, 2*markBytes
	for _, offset := range []int64{1, 3 * markBytes} {
		if w.onEcho(mark{offset: offset}); w.confirmed != markBytes {
			t.Fatalf("echo of %d: got %d confirmed bytes, want %d", offset, w.confirmed, markBytes)
		}
	}
}
