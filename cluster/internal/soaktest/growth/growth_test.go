package growth_test

import (
	"testing"

	"example.com/raftactor/cluster/internal/soaktest/growth"
)

func TestOnlyLastingRisesAreGrowth(t *testing.T) {
	const count, tolerance = 40, 100 // a quarter has 10 samples
	when := func(condition bool, sample int64) int64 {
		if condition {
			return sample
		}
		return 0
	}
	for name, c := range map[string]struct {
		sample func(n int64) int64
		want   bool
	}{
		"constant":                {func(int64) int64 { return 5000 }, false},
		"shrinking":               {func(n int64) int64 { return 5000 - 50*n }, false},
		"full after the warm-up":  {func(n int64) int64 { return 1000 * min(n, 10) }, false},
		"full after half the run": {func(n int64) int64 { return 1000 * min(n, 20) }, false},
		"a step in the middle":    {func(n int64) int64 { return when(n >= 20, 5000) }, false},
		"a step near the end":     {func(n int64) int64 { return when(n >= 30, 5000) }, false},
		"a sawtooth":              {func(n int64) int64 { return 1000 * (n % 7) }, false},
		"spikes that grow":        {func(n int64) int64 { return when(n%4 == 0, 1000*n) }, false},
		"at the tolerance":        {func(n int64) int64 { return 10 * n }, false},

		"above the tolerance":     {func(n int64) int64 { return 11 * n }, true},
		"a leak in stairs":        {func(n int64) int64 { return 200 * (n / 8) }, true},
		"a slice that doubles":    {func(n int64) int64 { return 200 << (n / 10) }, true},
		"a leak under a sawtooth": {func(n int64) int64 { return 20*n + 1000*(n%5) }, true},
		"a leak with dips":        {func(n int64) int64 { return when(n%4 != 0, 20*n) }, true},
		"a leak after a peak":     {func(n int64) int64 { return 20*n + when(n < 10, 9000) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			var samples []int64
			for n := range int64(count) {
				samples = append(samples, c.sample(n))
			}
			trend, err := growth.TrendOf(samples)
			if got := trend.KeepsGrowing(tolerance); got != c.want || err != nil {
				t.Errorf("got %v, %v for the trend %d, want %v", got, err, trend, c.want)
			}
		})
	}
}

func TestTheWarmUpGetsTheRemainder(t *testing.T) {
	samples := []int64{99, 99, 99, 99, 99, 3, 1, 2, 4, 50, 5, 9, 8, 0}
	got, err := growth.TrendOf(samples)
	if want := (growth.Trend{2, 5, 8}); got != want || err != nil {
		t.Errorf("got %d, %v, want %d", got, err, want)
	}
	if samples[5] != 3 {
		t.Errorf("the samples have changed: %d", samples)
	}
}

func TestTooFewSamplesHaveNoTrend(t *testing.T) {
	if trend, err := growth.TrendOf(make([]int64, growth.SamplesMin-1)); err == nil {
		t.Errorf("got %d, want an error", trend)
	}
	if _, err := growth.TrendOf(make([]int64, growth.SamplesMin)); err != nil {
		t.Errorf("got %v, want no error", err)
	}
}
