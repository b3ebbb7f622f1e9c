package main

import (
	"testing"

	"example.com/raftactor/bench/internal/network"
)

func TestPlainTCPHasTheDelayAndTheBandwidthOfItsRoute(t *testing.T) {
	const bytes, bitsPerSecond, roundTrip = 500_000, 20 * megabit, 40 * ms
	if err := checkRights(); err != nil {
		t.Skip(err)
	}
	r := readsRow("", 1, bytes, network.Shape{RoundTrip: roundTrip, BitsPerSecond: bitsPerSecond})
	got, err := r.run(settings{dir: t.TempDir(), isPlain: true})
	if want := 2*roundTrip.Seconds() + 8*bytes/bitsPerSecond; err != nil || got < want {
		t.Errorf("got %v s and %v, want at least %v s", got, err, want)
	}
}
