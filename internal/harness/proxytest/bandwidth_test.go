package proxytest

import (
	"testing"
	"time"
)

// BenchmarkBandwidth reports the rate of a link in relation to its setting. At 100 Mbit/s, a chunk
// takes about as long as a timer can be late.
func BenchmarkBandwidth(b *testing.B) {
	const bytesPerSecond, chunkBytes = 100_000_000 / 8, 16 << 10
	link := NewBandwidth(bytesPerSecond, 200*time.Millisecond)
	for b.Loop() {
		link.pass(chunkBytes)
	}
	b.ReportMetric(float64(b.N*chunkBytes)/b.Elapsed().Seconds()/bytesPerSecond, "rate/setting")
}
