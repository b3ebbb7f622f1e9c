package turn

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/bench/internal/arrival"
	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/meter"
	"example.com/raftactor/bench/internal/tally"
)

// A stalling target answers nothing between two times.
type stalling struct {
	planted
	from, until time.Time
}

func (s *stalling) Propose(context.Context, []byte) error {
	if time.Now().After(s.from) {
		time.Sleep(time.Until(s.until))
	}
	return nil
}

// arrivalsOfTurn counts the requests that are due in the measured second.
func arrivalsOfTurn() (count uint64) {
	schedule := arrival.NewSchedule(1000, 0)
	for due := schedule.Next(); due <= 2*time.Second; due = schedule.Next() {
		if due > time.Second {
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
		l, nothing := load.New(target, false, tally.CommandBytesMin, 2), func() error { return nil }
		l.Arrivals = arrival.NewSchedule(1000, 0)
		took, err := l.Run(t.Context(), time.Second, time.Second, nothing, nothing)
		m := summarize(l.Latencies(), took, meter.Usage{}, meter.Usage{})
		want := arrivalsOfTurn()
		if err != nil || m.Requests != want || m.P99Micros < 1.47e6 ||
			load.PercentileMicros(l.Latencies(), 45) > 1 ||
			load.PercentileMicros(l.Latencies(), 55) < 1e6 {
			t.Errorf("got %+v, %v, want %d requests, of which half wait for 1 to 1.5 s",
				m, err, want)
		}
	})
}
