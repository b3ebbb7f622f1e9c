//go:build !linux

package memlimit

import "math"

// systemMemoryLimit knows no limit.
func systemMemoryLimit() int64 { return math.MaxInt64 }
