// Package memlimit finds the memory limits of the process, and tells Go's runtime about them.
package memlimit

import (
	"cmp"
	"math"
	"os"
	"runtime/debug"
	"sync"
)

// softLimitPercent is the share of the system's limit at which the garbage collector aims. The rest
// is for the memory that Go does not count.
const softLimitPercent = 80

// Limits are the memory limits of a process in bytes. Zero means none.
type Limits struct {
	// Hard is the memory that the process can use without being killed or throttled.
	Hard int64
	// Soft is the goal of the garbage collector, above which the process only gets slower.
	Soft int64
}

// Apply passes the operating system's memory limit to Go's runtime, and returns the limits of this
// process. option is a hard limit that the application has chosen, or zero.
func Apply(option int64) Limits {
	system := systemMemoryLimit()
	setRuntimeLimit(system)
	return limitsOf(system, debug.SetMemoryLimit(-1), option)
}

// ownLimit is the runtime's memory limit as this package last left it, or zero once the application
// has set its own.
var ownLimit = struct {
	sync.Mutex
	bytes int64
}{bytes: math.MaxInt64}

// setRuntimeLimit derives Go's memory limit from the operating system's limit, which the runtime
// does not know, and which changes when a container is resized. It never overrides a limit that the
// application has set, whether earlier or later, even GOMEMLIMIT=off.
func setRuntimeLimit(system int64) {
	ownLimit.Lock()
	defer ownLimit.Unlock()
	if os.Getenv("GOMEMLIMIT") != "" || debug.SetMemoryLimit(-1) != ownLimit.bytes {
		ownLimit.bytes = 0
	}
	if ownLimit.bytes != 0 && system < math.MaxInt64 {
		ownLimit.bytes = system / 100 * softLimitPercent
		debug.SetMemoryLimit(ownLimit.bytes)
	}
}

// limitsOf combines an option with the limits of the system and the runtime, for which
// math.MaxInt64 means none.
func limitsOf(system, runtime, option int64) (l Limits) {
	if runtime < math.MaxInt64 {
		l.Soft = runtime
	}
	if system < math.MaxInt64 { // a GOMEMLIMIT above 80 % raises the hard limit
		l.Hard = min(max(system/100*softLimitPercent, l.Soft), system)
	}
	l.Hard = lowerLimit(l.Hard, option)
	return l
}

// Lowest returns the lower of the two limits, or zero if there is none.
func (l Limits) Lowest() int64 { return lowerLimit(l.Hard, l.Soft) }

func lowerLimit(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }
