package main

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/bench/internal/arrival"
)

// A stalling target answers nothing between two times.
type stalling struct {
	planted
	from, until time.Time
}

func (s *stalling) propose(context.Context, []byte) error {
	if time.Now().After(s.from) {
		time.Sleep(time.Until(s.until))
	}
	return nil
}

// arrivalsBetween counts the requests of the first round, at 1,000 a second.
func arrivalsBetween(from, until time.Duration) (count uint64) {
	schedule := arrival.NewSchedule(1000, 0)
	for due := schedule.Next(); due <= until; due = schedule.Next() {
		if due > from {
			count++
		}
	}
	return count
}

// The stall begins in the middle of the measured second, and ends after it.
func TestAFixedLoadCountsTheWaitOfEachRequestThatWasDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		after := time.Now().Add
		target := &stalling{from: after(1500 * time.Millisecond), until: after(3 * time.Second)}
		l, nothing := newLoad(target, false, commandBytesMin, 2), func() error { return nil }
		l.arrivals = arrival.NewSchedule(1000, 0)
		took, err := l.run(t.Context(), time.Second, time.Second, nothing, nothing)
		m := summarize(l.latencies(), took, usage{}, usage{})
		want := arrivalsBetween(time.Second, 2*time.Second)
		if err != nil || m.Requests != want || m.P99Micros < 1.47e6 ||
			percentileMicros(l.latencies(), 45) > 1 || percentileMicros(l.latencies(), 55) < 1e6 {
			t.Errorf("got %+v, %v, want %d requests, of which half wait for 1 to 1.5 s",
				m, err, want)
		}
	})
}

func TestAFixedLoadIsMeasuredWithAndWithoutSnapshots(t *testing.T) {
	all := measured(t, "-workloads latency,snapshots -keys 1000 -rate 1000 -duration 200ms "+
		"-contenders etcd-io/raft-async,raftactor-json-map")
	got, want := all[0].Rounds[0], arrivalsBetween(0, 200*time.Millisecond)
	if got.Requests != want || got.P99Micros <= 0 || !got.HasRandomArrivals {
		t.Errorf("latency: got %+v, want %d random requests", got, want)
	}
	// On a busy machine, no snapshot may end within the run.
	got, want = all[1].Rounds[0], arrivalsBetween(0, 50*time.Millisecond)
	if got.Requests != want || got.Snapshots > 0 && got.SnapshotBytes < smallKeys*118 {
		t.Errorf("snapshots: got %+v, want %d requests, and snapshots of all keys", got, want)
	}
}
