package link

import (
	"testing"
	"time"

	"example.com/raftactor/internal/bubbletest"
)

func TestMarksThatWaitForTheCPUShrinkNoWindow(t *testing.T) {
	for _, isShortOfCPU := range []bool{false, true} {
		bubbletest.Run(t, func(t *testing.T) {
			sender, receiver := newWindow(), newWindow()
			for round := range probeMarks + 5 {
				sender.finishFrame(new(coder), laneBytes{lightLane: sender.bytes})
				sent := mark{offsets: sender.sent, sentAt: int64(time.Since(sender.start))}
				if round >= probeMarks {
					time.Sleep(500 * time.Millisecond)
				}
				receiver.onMark(sent, isShortOfCPU)
				sender.onEcho(receiver.received)
			}
			if hasGrown := sender.bytes > windowBytesFirst; hasGrown != isShortOfCPU {
				t.Errorf("short of CPU: %t; got a window of %d bytes", isShortOfCPU, sender.bytes)
			}
		})
	}
}

// echoAfter sends a full window, whose mark takes some time. It returns the result of onEcho.
func echoAfter(w *window, transit time.Duration) (needsProbe bool) {
	w.finishFrame(new(coder), laneBytes{floodLane: w.bytes})
	sentAt := time.Since(w.start)
	time.Sleep(transit)
	return w.onEcho(mark{
		offsets: w.sent, sentAt: int64(sentAt), arrivedAt: int64(sentAt + transit),
	})
}

func TestALongRouteIsMeasuredTwice(t *testing.T) {
	bubbletest.Run(t, func(t *testing.T) {
		w := newWindow()
		for _, want := range []bool{true, false} {
			w.startProbe()
			for range probeMarks {
				echoAfter(w, time.Second)
			}
			time.Sleep(probeIntervalMin)
			if got := echoAfter(w, time.Second); got != want {
				t.Errorf("got %t for the need of a probe, want %t", got, want)
			}
		}
	})
}

func TestEachLaneFillsTheWindowOnItsOwn(t *testing.T) {
	for _, full := range []lane{lightLane, floodLane} {
		w, used := newWindow(), laneBytes{}
		w.probes, used[full] = 0, windowBytesFirst
		w.finishFrame(new(coder), used)
		if room := w.quota().room; room[full] > 0 || room[1-full] <= 0 {
			t.Errorf("got the room %v after %v", room, used)
		}
		w.onEcho(mark{offsets: w.sent})
		if room := w.quota().room; room[full] <= 0 {
			t.Errorf("got the room %v after the echo", room)
		}
	}
}
