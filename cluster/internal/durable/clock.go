package durable

import (
	"sync/atomic"
	"time"
)

// A clock estimates the time of a partition, in nanoseconds since 1970. Between two readings, it
// advances with this process's monotonic clock. It is safe for concurrent use.
type clock struct{ last atomic.Pointer[reading] }

// A reading is a value of the partition's time. The partition had this time at some moment between
// two local times: not earlier than after, and not later than before.
type reading struct {
	time          uint64
	after, before time.Time
}

// set records a time that the partition has reached by now.
func (c *clock) set(now uint64) { c.setAfter(now, time.Now()) }

// setAfter records the timestamp of a command that has just been committed. sent is the local time
// at which the command was proposed.
func (c *clock) setAfter(now uint64, sent time.Time) {
	c.last.Store(&reading{now, sent, time.Now()})
}

// now estimates the partition's time. The estimate may lag by the duration of one commit, and is
// zero before the first reading.
func (c *clock) now() uint64 {
	if r := c.last.Load(); r != nil {
		return r.time + uint64(time.Since(r.before))
	}
	return 0
}

// latest returns an upper bound for the partition's time. A delay that is added to latest, and
// compared with now, never ends early.
func (c *clock) latest() uint64 {
	r := c.last.Load()
	return r.time + uint64(time.Since(r.after))
}

// lastReading returns a time that the partition has surely reached.
func (c *clock) lastReading() uint64 { return c.last.Load().time }
