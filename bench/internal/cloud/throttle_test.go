package cloud

import (
	"testing"
	"time"
)

const ms = time.Millisecond

var epoch = time.Unix(1e9, 0)

func TestABucketSavesUpAtMostItsBurst(t *testing.T) {
	b := tokenBucket{perSecond: 1000, burst: 5 * ms}
	for i, step := range []struct {
		arrival time.Duration
		tokens  int
		want    time.Duration
	}{
		{0, 5, 0}, // the bucket starts full
		{0, 1, 1 * ms},
		{0, 10, 11 * ms}, // more than the bucket holds
		{2 * ms, 1, 12 * ms},
		{15 * ms, 3, 15 * ms},
		{time.Hour, 7, time.Hour + 2*ms},
	} {
		if got := b.take(epoch.Add(step.arrival), step.tokens).Sub(epoch); got != step.want {
			t.Errorf("request %d: got %v, want %v", i, got, step.want)
		}
	}
}

func TestAVolumeKeepsItsLimits(t *testing.T) {
	for name, c := range map[string]struct {
		volume          VolumeType
		requests, bytes int
		want            time.Duration // until the last request completes, without jitter
	}{
		"one write":          {Fast, 1, 4096, ms},
		"latencies overlap":  {Slow, 8, 4096, 3 * ms},
		"IOPS of fast":       {Fast, 3000, 4096, time.Second - burst + ms},
		"IOPS of slow":       {Slow, 500, 4096, time.Second - burst + 3*ms},
		"bandwidth of fast":  {Fast, 500, 256 << 10, time.Second - burst + ms + ms/4},
		"bandwidth of slow":  {Slow, 400, 256 << 10, time.Second - burst + 3*ms + ms/4},
		"the link in bursts": {Fast, 16, 250_000, 4*ms + ms},
	} {
		var last time.Time
		throttle := newThrottle(c.volume)
		for range c.requests {
			last = throttle.admit(epoch, c.bytes)
		}
		tolerance := c.volume.Latency*jitterPercent/100 + ms/20
		if got := last.Sub(epoch); (got - c.want).Abs() > tolerance {
			t.Errorf("%s: got %v, want %v ± %v", name, got, c.want, tolerance)
		}
	}
}
