package jump

import (
	"time"

	"example.com/raftactor/node"
)

const (
	// A clock outside of these years, 1978 to 2183, is wrong. The upper limit leaves room for 2^51
	// entries below 2^53, up to which JavaScript's numbers are exact.
	clockMicrosMin, clockMicrosMax = 1 << 48, 3 << 51
	// blindDistance is the least length of a jump that cannot rely on the clock.
	blindDistance = 1 << 32
)

// Target returns the index at which a group continues whose data ends at the index last. lastTime
// is the time of that entry, in nanoseconds since 1970.
//
// The target is the time in microseconds. A log grows more slowly than that, so no group overtakes
// the clock, and each jump lands beyond all earlier groups. A minimum distance would break this
// order, because it would put a group ahead of the clock.
func Target(last node.Index, lastTime int64, now time.Time) node.Index {
	clock := now.UnixMicro()
	if clock < clockMicrosMin || clock > clockMicrosMax {
		return last + blindDistance
	}
	if node.Index(clock) > last {
		return node.Index(clock)
	}
	// The clock was set back, or an import has chosen a high index.
	var elapsed int64
	if lastMicros := lastTime / 1000; lastMicros >= clockMicrosMin {
		elapsed = max(clock-lastMicros, 0)
	}
	return last + blindDistance + node.Index(elapsed)
}

// LiesBetween reports whether a group's first jump separates two indices. No log grows that far by
// itself, but an import can begin there.
func LiesBetween(low, high node.Index) bool { return low < clockMicrosMin && high > clockMicrosMin }
