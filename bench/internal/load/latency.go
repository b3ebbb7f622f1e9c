package load

import (
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// The range of a histogram is narrow because each worker has one, in the measured process.
const (
	latencyResolution = 512 * time.Nanosecond
	latencyMax        = time.Minute
)

// newLatencies returns a histogram of nanoseconds with two significant digits.
func newLatencies() *hdrhistogram.Histogram {
	return hdrhistogram.New(int64(latencyResolution), int64(latencyMax), 2)
}

// recordLatency counts a latency, at most as latencyMax.
func recordLatency(h *hdrhistogram.Histogram, d time.Duration) {
	_ = h.RecordValue(int64(min(max(d, 0), latencyMax))) // fails only outside the range
}

// PercentileMicros returns a percentile of latencies, in microseconds.
func PercentileMicros(h *hdrhistogram.Histogram, percent float64) float64 {
	return float64(h.ValueAtPercentile(percent)) / 1e3
}
