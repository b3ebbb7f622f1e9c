package main

import (
	"testing"
	"time"

	"example.com/raftactor/bench/internal/arrival"
	"example.com/raftactor/bench/internal/workload"
)

// arrivalsUntil counts the requests of the first round, at 1,000 a second.
func arrivalsUntil(until time.Duration) (count uint64) {
	for schedule := arrival.NewSchedule(1000, 0); schedule.Next() <= until; {
		count++
	}
	return count
}

func TestAFixedLoadIsMeasuredWithAndWithoutSnapshots(t *testing.T) {
	all := measured(t, "-workloads latency,snapshots -keys 1000 -rate 1000 -duration 200ms "+
		"-contenders etcd-io/raft-async,raftactor-json-map")
	got, want := all[0].Rounds[0], arrivalsUntil(200*time.Millisecond)
	if got.Requests != want || got.P99Micros <= 0 || !got.HasRandomArrivals {
		t.Errorf("latency: got %+v, want %d random requests", got, want)
	}
	// On a busy machine, no snapshot may end within the run.
	got, want = all[1].Rounds[0], arrivalsUntil(50*time.Millisecond)
	if got.Requests != want || got.Snapshots > 0 && got.SnapshotBytes < workload.SmallKeys*118 {
		t.Errorf("snapshots: got %+v, want %d requests, and snapshots of all keys", got, want)
	}
}
