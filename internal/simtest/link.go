package simtest

import "time"

// latency is that of each direction. It also lets time advance while a caller asks again and again.
const latency = 100 * time.Microsecond

// packetBytes limits a packet, so that a large write arrives bit by bit on a narrow link.
const packetBytes = 16 << 10

// A Link describes how a host is connected to the network. The zero value is fast.
type Link struct {
	// Delay is added to the latency of the traffic from and to the host.
	Delay time.Duration
	// BytesPerSecond limits the traffic in each direction between the host and each other one. Zero
	// means no limit.
	BytesPerSecond int
}

func (n *network) setLink(host string, l Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.links[host] = l
}

// transmit returns the time at which a packet from r.a arrives at r.b. It is called with the lock.
func (n *network) transmit(r route, bytes int) time.Time {
	sent := time.Now()
	n.sentBytes += int64(bytes)
	if r.a == r.b {
		return sent.Add(latency)
	}
	from, to := n.links[r.a], n.links[r.b]
	if takes := max(from.timeOf(bytes), to.timeOf(bytes)); takes > 0 {
		if busy := n.busyUntil[r]; busy.After(sent) {
			sent = busy
		}
		sent = sent.Add(takes)
		n.busyUntil[r] = sent
	}
	return sent.Add(latency + from.Delay + to.Delay)
}

func (l Link) timeOf(bytes int) time.Duration {
	if l.BytesPerSecond == 0 {
		return 0
	}
	return time.Duration(bytes) * time.Second / time.Duration(l.BytesPerSecond)
}

// SentBytes returns the bytes that all hosts have sent so far.
func (w *World) SentBytes() int64 {
	w.network.mu.Lock()
	defer w.network.mu.Unlock()
	return w.network.sentBytes
}
