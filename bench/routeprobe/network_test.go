package main

import (
	"testing"
	"time"
)

func TestPlainTCPHasTheDelayAndTheBandwidthOfItsRoute(t *testing.T) {
	const bytes, bitsPerSecond, roundTrip = 500_000, 20 * megabit, 40 * ms
	if err := checkRights(); err != nil {
		t.Skip(err)
	}
	r := readsRow("", 1, bytes, shape{roundTrip: roundTrip, bitsPerSecond: bitsPerSecond})
	got, err := r.run(settings{dir: t.TempDir(), isPlain: true})
	if want := 2*roundTrip.Seconds() + 8*bytes/bitsPerSecond; err != nil || got < want {
		t.Errorf("got %v s and %v, want at least %v s", got, err, want)
	}
}

func TestAFullQueueDropsPackets(t *testing.T) {
	const packetTime = 10 * time.Second
	n := &network{busyUntil: map[route]time.Time{}, shape: shape{
		roundTrip: 5 * packetTime / 2, bitsPerSecond: 8 * 1000 / packetTime.Seconds(),
		sharing: sharedBySender,
	}}
	for k, want := range []bool{true, true, true, false} {
		if _, got := n.transmit(route{1, 2 + k}, 1000); got != want {
			t.Errorf("packet %d arrives: got %t, want %t", k, got, want)
		}
	}
	if _, arrives := n.transmit(route{2, 1}, 1000); !arrives {
		t.Error("the queue of host 1 has dropped a packet of host 2")
	}
}
