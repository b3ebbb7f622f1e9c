package schema

import "sync/atomic"

// A Cache stores one value for each plan, so that a package can remember what it has found out
// about a type. Reading it costs about as much as a field. It is safe for concurrent use.
type Cache[T any] struct{ slot int }

// cacheSlots contains the value of each Cache for one plan, as a pointer.
type cacheSlots [24]atomic.Value

var cacheCount int

// NewCache returns a cache for a package-level variable.
func NewCache[T any]() Cache[T] {
	if cacheCount++; cacheCount > len(cacheSlots{}) {
		panic("schema: too many caches: enlarge cacheSlots")
	}
	return Cache[T]{cacheCount - 1}
}

// Of returns the value for a plan. Concurrent first calls may each call compute, but all return the
// same value.
func (c Cache[T]) Of(p *Plan, compute func(*Plan) T) T {
	slot := &p.cached[c.slot]
	if slot.Load() == nil {
		slot.CompareAndSwap(nil, new(compute(p)))
	}
	return *slot.Load().(*T)
}
