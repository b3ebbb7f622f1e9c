package durable

import (
	"sync/atomic"
	"time"
)

// A clock follows the time of a partition, in nanoseconds since 1970. Between two readings, it
// advances with this process's monotonic clock. It is safe for concurrent use.
type clock struct{ last atomic.Pointer[reading] }

type reading struct {
	time uint64
	at   time.Time
}

func (c *clock) set(now uint64) { c.last.Store(&reading{now, time.Now()}) }

// now returns zero before the first reading.
func (c *clock) now() uint64 {
	if r := c.last.Load(); r != nil {
		return r.time + uint64(time.Since(r.at))
	}
	return 0
}

// lastReading returns a time that the partition has surely reached.
func (c *clock) lastReading() uint64 { return c.last.Load().time }
