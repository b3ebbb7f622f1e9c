package remoting_test

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/node"
)

func liveMiB() int {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc >> 20)
}

func TestAFrozenPeerTakesBoundedMemory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	b.proxy.Silence(proxytest.ToServer, true)
	entry, before := entryOf(1<<20), liveMiB()
	flood := func(wantMiB int) {
		t.Helper()
		for range 200 {
			a.send(b, entry)
		}
		if got := liveMiB() - before; got > wantMiB {
			t.Errorf("got %d MiB more, want at most %d", got, wantMiB)
		}
	}
	sent, unsent := a.forward(b, 1), a.forward(b, 1<<20)
	flood(72)
	awaitCall(t, "Drop for the unsent request", &unsent.drops)
	flood(8)

	b.proxy.Silence(proxytest.ToServer, false)
	a.reach(t, b)
	if len(b.replies) != 1 || sent.drops.Load() != 0 || a.stops.Load() != 0 {
		t.Errorf("got %d requests, %d drops of the sent one, and %d stops, want 1, 0, 0",
			len(b.replies), sent.drops.Load(), a.stops.Load())
	}
}

func TestAPeerThatIsDownLeaksNoGoroutines(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	b.link.Leave()
	check(t, b.transport.Stop(t.Context()))
	b.kill()
	a.awaitLog(t, "raft peer is unreachable")
	before := runtime.NumGoroutine()
	for range 500 { // remoting would try to connect three times
		a.send(b, &node.Heartbeat{Round: 1})
		time.Sleep(10 * time.Millisecond)
	}
	waittest.Until(t, "no further goroutines", func() bool {
		return runtime.NumGoroutine() <= before
	})
	if strings.Contains(a.log.String(), "failed to connect") {
		t.Error("remoting has dialed the closed port")
	}
}

func TestHeartbeatsOvertakeEntries(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	a.send(b, entryOf(1))
	awaitCall(t, "the end of the earlier heartbeats", &b.entries)
	b.proxy.Share(proxytest.ToServer, proxytest.NewBandwidth(2<<20, 10*time.Millisecond))
	for range 16 {
		a.send(b, entryOf(1<<20))
	}
	a.reach(t, b)
	if got := b.entries.Load() - 1; got > 8 {
		t.Errorf("the heartbeat has waited for %d of 16 entries", got)
	}
}

func TestALostConnectionIsNoStopAndDropsNoSentRequest(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	for _, cut := range []*stub{a, b} { // the way of the reply, and the way of the request
		a.losses.Store(0)
		r := a.forward(b, 1)
		<-b.replies
		cut.proxy.Cut()
		awaitCall(t, "Unreachable", &a.losses)
		b.reach(t, a)
		a.reach(t, b)
		if drops, stops := r.drops.Load(), a.stops.Load()+b.stops.Load(); drops+stops != 0 {
			t.Errorf("got %d drops and %d reports of a stop, want none", drops, stops)
		}
	}
}

func TestAReplyToAnEarlierTransportAnswersNothing(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	a, b := startPair(t)
	a.forward(b, 1)
	replyToEarlier := <-b.replies
	check(t, a.transport.Stop(t.Context()))
	a = newStub(t, a.host, a.id)
	first, second := a.forward(b, 1), a.forward(b, 1)
	<-b.replies
	replyToEarlier([]byte("reply"))
	(<-b.replies)([]byte("reply"))
	awaitCall(t, "the second reply", &second.answers)
	if first.answers.Load() != 0 {
		t.Error("the first request got the reply to an earlier one")
	}
}
