package durable

import (
	"math"
	"sync"
	"syscall"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// systemMemoryLimit returns the lowest limit of the process and its control group, as they were at
// the first call, or math.MaxInt64.
var systemMemoryLimit = sync.OnceValue(func() int64 {
	lowest := uint64(math.MaxInt64)
	if limit, err := memlimit.FromCgroup(); err == nil && limit > 0 {
		lowest = min(lowest, limit)
	}
	for _, resource := range []int{syscall.RLIMIT_DATA, syscall.RLIMIT_AS} {
		var limit syscall.Rlimit
		if syscall.Getrlimit(resource, &limit) == nil {
			lowest = min(lowest, limit.Cur)
		}
	}
	return int64(lowest)
})
