package stats

import (
	"slices"
	"sync"
	"time"

	"example.com/raftactor/raftpb"
)

// latenciesMax is the number of measurements from which a [Latency] is computed.
const latenciesMax = 256

// latencies are the latest measurements of a duration.
type latencies struct {
	mu    sync.Mutex
	ring  []time.Duration // guarded by mu; it grows, because most groups are rarely used
	count uint64          // guarded by mu
}

func (l *latencies) add(d time.Duration) {
	l.mu.Lock()
	if len(l.ring) < latenciesMax {
		l.ring = append(l.ring, d)
	} else {
		l.ring[l.count%latenciesMax] = d
	}
	l.count++
	l.mu.Unlock()
}

// summary returns nil if there are no measurements.
func (l *latencies) summary() *raftpb.Latency {
	l.mu.Lock()
	latest := slices.Clone(l.ring)
	l.mu.Unlock()
	if len(latest) == 0 {
		return nil
	}
	slices.Sort(latest)
	return &raftpb.Latency{
		P50Us: latest[len(latest)/2].Microseconds(),
		P99Us: latest[len(latest)*99/100].Microseconds(),
	}
}
