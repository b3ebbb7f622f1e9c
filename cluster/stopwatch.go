package raftcluster

import (
	"cmp"
	"time"
)

// A stopwatch has the instants since which some conditions hold without a break.
type stopwatch[K comparable] map[K]instant

// next returns a new stopwatch for the conditions that hold now.
func (w stopwatch[K]) next(conditions []K) stopwatch[K] {
	next := stopwatch[K]{}
	for _, c := range conditions {
		next[c] = cmp.Or(w[c], now())
	}
	return next
}

// elapsed is zero for a condition that does not hold.
func (w stopwatch[K]) elapsed(condition K) time.Duration {
	if since, ok := w[condition]; ok {
		return now() - since
	}
	return 0
}
