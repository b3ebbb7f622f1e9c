package clone

import (
	"cmp"
	"slices"
	"unsafe"
)

// An optional field of the type *int might point to any int in the state, which a snapshot cannot
// restore. The scan for such inner pointers takes longer than a copy of the state, and
// commands wait for both. But an inner pointer needs two pieces of memory that overlap. A copy
// therefore records the memory that it reads, and only an overlap calls for the scan.

// An extent is the memory of a whole state, of a pointer's target, or of a slice's elements.
type extent struct {
	start, end uintptr
	isTarget   bool // of a pointer
}

// Extents is a list of extents. The nil pointer records nothing.
type Extents []extent

func (all *Extents) add(start unsafe.Pointer, bytes uintptr, isTarget bool) {
	if all != nil && bytes > 0 {
		*all = append(*all, extent{uintptr(start), uintptr(start) + bytes, isTarget})
	}
}

// HasOverlappingTarget reports whether the target of a pointer overlaps a different extent.
func (all Extents) HasOverlappingTarget() bool {
	slices.SortFunc(all, func(a, b extent) int { return cmp.Compare(a.start, b.start) })
	var end, targetsEnd uintptr // of the extents so far
	for _, e := range all {
		if e.start < targetsEnd || e.isTarget && e.start < end {
			return true
		}
		if end = max(end, e.end); e.isTarget {
			targetsEnd = e.end
		}
	}
	return false
}
