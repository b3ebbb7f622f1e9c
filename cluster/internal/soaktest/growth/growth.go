// Package growth decides whether a measured resource keeps growing.
//
// A healthy process does not use a constant amount of anything. Its caches fill after the start,
// its logs grow until the next snapshot, a map doubles once, and a failover adds goroutines for a
// moment. A leak differs from all of these in that it continues. So the first quarter of the
// samples is ignored as the warm-up, each other quarter is reduced to its median, and only a rise
// from each median to the next counts as growth.
//
// The tolerance is absolute, so a longer run finds a slower leak.
package growth

import (
	"fmt"
	"slices"
)

// SamplesMin is the least number of samples in which no single one decides a median.
const SamplesMin = 12

// A Trend has the medians of the second, third and fourth quarter of some samples.
type Trend [3]int64

// TrendOf returns the trend of samples that are in the order of time. If their number is not a
// multiple of four, the warm-up gets the remainder. It fails with fewer than [SamplesMin].
func TrendOf(samples []int64) (trend Trend, err error) {
	if len(samples) < SamplesMin {
		return trend, fmt.Errorf("growth: got %d samples, want at least %d",
			len(samples), SamplesMin)
	}
	size := len(samples) / 4
	warm := samples[len(samples)-len(trend)*size:]
	for k := range trend {
		quarter := slices.Sorted(slices.Values(warm[k*size : (k+1)*size]))
		trend[k] = quarter[size/2]
	}
	return trend, nil
}

// KeepsGrowing reports whether each median exceeds the one before it by more than the tolerance.
func (t Trend) KeepsGrowing(tolerance int64) bool {
	return t[1]-t[0] > tolerance && t[2]-t[1] > tolerance
}
