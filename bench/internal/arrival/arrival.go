// Package arrival generates the times at which the requests of independent clients arrive.
//
// Such requests come in clusters and leave gaps. Even intervals have neither, and so hide faults in
// the batching of a library.
package arrival

import (
	"math/rand/v2"
	"sync"
	"time"
)

// A Schedule is a Poisson process: its intervals are independent, and exponentially distributed. It
// is safe for concurrent use.
type Schedule struct {
	perSecond float64

	mu      sync.Mutex
	random  *rand.Rand // guarded by mu
	seconds float64    // of the last arrival; guarded by mu
}

// NewSchedule returns a schedule with a positive mean rate. Equal seeds give equal times.
func NewSchedule(perSecond int, seed uint64) *Schedule {
	return &Schedule{perSecond: float64(perSecond), random: rand.New(rand.NewPCG(seed, 0))}
}

// Next returns the time from the start to the next arrival.
func (s *Schedule) Next() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seconds += s.random.ExpFloat64() / s.perSecond
	return time.Duration(s.seconds * float64(time.Second))
}
