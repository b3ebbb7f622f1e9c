//go:build !linux

package memlimit

import "math"

// systemMemoryLimit returns math.MaxInt64, because limits are detected only on Linux.
func systemMemoryLimit() int64 { return math.MaxInt64 }
