//go:build !linux

package durable

import "math"

// systemMemoryLimit knows no limit.
func systemMemoryLimit() int64 { return math.MaxInt64 }
