package durable

import (
	"sync/atomic"
	"time"
)

// A clock follows the time of a partition, in nanoseconds since 1970. Between two readings, it
// advances with this process's monotonic clock. It is safe for concurrent use.
type clock struct{ last atomic.Pointer[reading] }

// A reading is a time that the partition has had at some moment between two of this process.
type reading struct {
	time          uint64
	after, before time.Time
}

// set records a time that the partition has reached by now.
func (c *clock) set(now uint64) { c.setAfter(now, time.Now()) }

// setAfter records the time of a command that was sent at a moment, and is committed now.
func (c *clock) setAfter(now uint64, sent time.Time) {
	c.last.Store(&reading{now, sent, time.Now()})
}

// now is behind the partition by up to the duration of a commit. It returns zero before the first
// reading.
func (c *clock) now() uint64 {
	if r := c.last.Load(); r != nil {
		return r.time + uint64(time.Since(r.before))
	}
	return 0
}

// latest returns a time that the partition has not passed yet. A wait that begins at latest, and
// ends by now, is never too short.
func (c *clock) latest() uint64 {
	r := c.last.Load()
	return r.time + uint64(time.Since(r.after))
}

// lastReading returns a time that the partition has surely reached.
func (c *clock) lastReading() uint64 { return c.last.Load().time }
