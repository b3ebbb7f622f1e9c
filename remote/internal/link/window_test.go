package link

import "testing"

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
