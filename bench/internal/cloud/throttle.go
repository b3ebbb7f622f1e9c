package cloud

import (
	"math/rand/v2"
	"time"
)

// A tokenBucket limits a rate. It admits requests in the order of the calls, and starts full.
type tokenBucket struct {
	perSecond float64
	burst     time.Duration // the bucket holds the tokens of this time
	emptyAt   time.Time     // the earlier requests have taken all tokens up to this time
}

// take returns the time at which a request that arrives now has its tokens.
func (b *tokenBucket) take(now time.Time, tokens int) time.Time {
	refill := time.Duration(float64(tokens) * float64(time.Second) / b.perSecond)
	b.emptyAt = later(b.emptyAt, now.Add(-b.burst)).Add(refill)
	return later(now, b.emptyAt)
}

// A throttle computes when the requests of one volume complete. A request waits for an operation
// and for its bytes, crosses the link, and then takes the latency. Latencies overlap.
type throttle struct {
	operations, bytes, link tokenBucket
	latency                 time.Duration
}

func newThrottle(v VolumeType) *throttle {
	return &throttle{
		operations: tokenBucket{perSecond: float64(v.OperationsPerSecond), burst: burst},
		bytes:      tokenBucket{perSecond: float64(v.MiBPerSecond) * (1 << 20), burst: burst},
		link:       tokenBucket{perSecond: linkBytesPerSecond},
		latency:    v.Latency,
	}
}

// admit returns the time at which a request that arrives now completes.
func (t *throttle) admit(now time.Time, bytes int) time.Time {
	admitted := later(t.operations.take(now, 1), t.bytes.take(now, bytes))
	jitter := t.latency * jitterPercent / 100
	return t.link.take(admitted, bytes).Add(t.latency - jitter + rand.N(2*jitter+1))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
