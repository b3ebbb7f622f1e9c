package network

import "fmt"

// A CongestionControl is the kernel's name for one.
type CongestionControl string

// BBR keeps the queue of a router short, and CUBIC fills it.
const BBR, CUBIC CongestionControl = "bbr", "cubic"

// Hosts describes a call of [StartHosts]. The first host has the number 1.
type Hosts struct {
	Count   int
	Control CongestionControl
	// Shape never changes, because BBR would keep a shorter round trip in mind for ten seconds.
	Shape Shape
	// Start is called in the namespace of each host. The processes that it starts stay there.
	Start func(host int) error
	// Observe, unless it is nil, is called for each packet that a host sends, on one goroutine.
	Observe func(r Route, bytes int)
}

// IPOf returns the address of a host.
func IPOf(host int) string { return fmt.Sprint("10.77.0.", host) }
