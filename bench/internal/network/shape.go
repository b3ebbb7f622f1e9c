package network

import (
	"math/rand/v2"
	"time"
)

// queueTimeMin is the size of a router's queue, unless a round trip is longer.
const queueTimeMin = 100 * time.Millisecond

// A Shape describes the routes between all hosts. The zero value is fast.
type Shape struct {
	RoundTrip time.Duration
	// ThirdRoundTrip is added to the round trips with host 3.
	ThirdRoundTrip time.Duration
	// BitsPerSecond limits each route, including the headers of IP and TCP.
	BitsPerSecond float64
	Sharing       Sharing
	// Loss is the share of the packets that are dropped, in each direction.
	Loss float64
}

// A Sharing names the routes that have one limit and one queue together.
type Sharing int

// By default, each route has its own limit.
const (
	Unshared Sharing = iota
	SharedBySender
	SharedByReceiver
)

// A Route is one direction between two hosts.
type Route struct{ From, To int }

// RoundTripOf returns the round trip of a route without a queue.
func (s Shape) RoundTripOf(r Route) time.Duration {
	if r.From == 3 || r.To == 3 {
		return s.RoundTrip + s.ThirdRoundTrip
	}
	return s.RoundTrip
}

func (s Shape) bottleneckOf(r Route) Route {
	switch s.Sharing {
	case SharedBySender:
		r.To = 0
	case SharedByReceiver:
		r.From = 0
	}
	return r
}

// A router applies a shape to packets.
type router struct {
	Shape
	// busyUntil is the time at which a bottleneck has sent its queue.
	busyUntil map[Route]time.Time
}

func newRouter(s Shape) router { return router{s, map[Route]time.Time{}} }

// transmit decides the fate of a packet that is sent now. A full queue drops it.
func (r router) transmit(now time.Time, route Route, bytes int) (arrival time.Time, arrives bool) {
	departure := now
	if r.BitsPerSecond > 0 {
		bottleneck := r.bottleneckOf(route)
		wait := max(0, r.busyUntil[bottleneck].Sub(now))
		if wait > max(queueTimeMin, r.RoundTrip) {
			return arrival, false
		}
		takes := time.Duration(float64(8*bytes) / r.BitsPerSecond * float64(time.Second))
		departure = now.Add(wait + takes)
		r.busyUntil[bottleneck] = departure
	}
	return departure.Add(r.RoundTripOf(route) / 2), rand.Float64() >= r.Loss
}
