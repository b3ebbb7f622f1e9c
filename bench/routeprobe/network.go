package main

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"
)

// A congestionControl is the kernel's name for one.
type congestionControl string

const bbr, cubic congestionControl = "bbr", "cubic"

const (
	packetBytesMax = 1500
	// routePacketsMax is more than TCP keeps in flight.
	routePacketsMax = 1 << 15
	// queueTimeMin is the size of a router's queue, unless a round trip is longer.
	queueTimeMin = 100 * time.Millisecond
)

// ipOf returns the address of a host. The first one has the number 1.
func ipOf(host int) string { return fmt.Sprint("10.77.0.", host) }

// A shape describes the routes between all hosts. The zero value is fast.
type shape struct {
	roundTrip time.Duration
	// thirdRoundTrip is added to the round trips with host 3.
	thirdRoundTrip time.Duration
	// bitsPerSecond limits each route, including the headers of IP and TCP.
	bitsPerSecond float64
	sharing       sharing
	// loss is the share of the packets that are dropped, in each direction.
	loss float64
}

// A sharing names the routes that have one limit and one queue together.
type sharing int

const (
	unshared sharing = iota
	sharedBySender
	sharedByReceiver
)

// A route is one direction between two hosts.
type route struct{ from, to int }

func (s shape) bottleneckOf(r route) route {
	switch s.sharing {
	case sharedBySender:
		r.to = 0
	case sharedByReceiver:
		r.from = 0
	}
	return r
}

func (s shape) roundTripOf(r route) time.Duration {
	if r.from == 3 || r.to == 3 {
		return s.roundTrip + s.thirdRoundTrip
	}
	return s.roundTrip
}

type packet struct {
	data    []byte
	arrival time.Time
}

// A network carries the packets between its hosts.
type network struct {
	namespaces map[int]*namespace
	running    sync.WaitGroup
	// shape never changes, because BBR would keep a shorter round trip in mind for ten seconds.
	shape shape

	mu sync.Mutex
	// Guarded by mu.
	// busyUntil is the time at which a bottleneck has sent its queue.
	busyUntil map[route]time.Time
	// Host 1 has sent sentBytes up to bulkStart. They stop at bulkBytes.
	sentBytes int
	bulkStart time.Time
}

// bulkBytes is more than the handshakes and the requests before a transfer have.
const bulkBytes = 128 << 10

func newNetwork(hosts int, control congestionControl, s shape) (*network, error) {
	n := &network{namespaces: map[int]*namespace{}, busyUntil: map[route]time.Time{}, shape: s}
	for host := 1; host <= hosts; host++ {
		created, err := newNamespace(ipOf(host), control)
		if err != nil {
			n.close()
			return nil, err
		}
		n.namespaces[host] = created
	}
	for host := range n.namespaces {
		n.running.Go(func() { n.carryFrom(host) })
	}
	return n, nil
}

func (n *network) close() {
	for _, each := range n.namespaces {
		each.close()
	}
	n.running.Wait()
}

// bulkTime returns the time since host 1 has begun to send much.
func (n *network) bulkTime() time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	return time.Since(n.bulkStart)
}

// carryFrom carries the packets of a host until its device is closed.
func (n *network) carryFrom(from int) {
	routes := map[int]chan packet{}
	for to, receiver := range n.namespaces {
		packets := make(chan packet, routePacketsMax)
		defer close(packets)
		routes[to] = packets
		n.running.Go(func() {
			for p := range packets {
				time.Sleep(time.Until(p.arrival))
				_, _ = receiver.device.Write(p.data) // a network may lose a packet
			}
		})
	}
	const headerBytes, lastOfDestination = 20, 19
	for data := make([]byte, packetBytesMax); ; {
		size, err := n.namespaces[from].device.Read(data)
		if err != nil {
			return
		}
		to := int(data[lastOfDestination])
		if isIPv4 := size >= headerBytes && data[0]>>4 == 4; !isIPv4 || routes[to] == nil {
			continue
		}
		if arrival, arrives := n.transmit(route{from, to}, size); arrives {
			routes[to] <- packet{bytes.Clone(data[:size]), arrival}
		}
	}
}

// transmit decides the fate of a packet. A full queue drops it.
func (n *network) transmit(r route, bytes int) (arrival time.Time, arrives bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	s, departure := n.shape, time.Now()
	if r.from == 1 && n.sentBytes < bulkBytes {
		n.sentBytes, n.bulkStart = n.sentBytes+bytes, departure
	}
	if s.bitsPerSecond > 0 {
		wait := max(0, n.busyUntil[s.bottleneckOf(r)].Sub(departure))
		if wait > max(queueTimeMin, s.roundTrip) {
			return arrival, false
		}
		takes := time.Duration(float64(8*bytes) / s.bitsPerSecond * float64(time.Second))
		departure = departure.Add(wait + takes)
		n.busyUntil[s.bottleneckOf(r)] = departure
	}
	return departure.Add(s.roundTripOf(r) / 2), rand.Float64() >= s.loss
}
