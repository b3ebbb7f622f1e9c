package arrival

import (
	"math"
	"testing"
	"time"
)

func TestIntervalsAreExponentialWithTheGivenMean(t *testing.T) {
	const count, mean = 100_000, 500 * time.Microsecond
	s := NewSchedule(2000, 1)
	var last time.Duration
	var longer [4]int // than so many times the mean
	for range count {
		next := s.Next()
		for times := range longer {
			if next-last >= time.Duration(times)*mean {
				longer[times]++
			}
		}
		last = next
	}
	if got := last / count; (got - mean).Abs() > mean/100 {
		t.Errorf("got the mean interval %v, want %v", got, mean)
	}
	for times, n := range longer {
		if got, want := float64(n)/count, math.Exp(-float64(times)); math.Abs(got-want) > 0.005 {
			t.Errorf("share of at least %d times the mean: got %.3f, want %.3f", times, got, want)
		}
	}
}

func TestTheSeedDecidesTheTimes(t *testing.T) {
	first, same, other := NewSchedule(100, 1), NewSchedule(100, 1), NewSchedule(100, 2)
	for range 100 {
		if a, b, c := first.Next(), same.Next(), other.Next(); a != b || a == c {
			t.Fatalf("got %v, %v and %v, want only the first two to be equal", a, b, c)
		}
	}
}
