package raftcluster

import (
	"cmp"
	"time"
)

// A stopwatch records, for each condition that currently holds, since when it has held without
// interruption.
type stopwatch[K comparable] map[K]instant

// next returns a new stopwatch for the conditions that hold now.
func (w stopwatch[K]) next(conditions []K) stopwatch[K] {
	next := stopwatch[K]{}
	for _, c := range conditions {
		next[c] = cmp.Or(w[c], now())
	}
	return next
}

// elapsed returns how long a condition has held, or zero if it does not hold.
func (w stopwatch[K]) elapsed(condition K) time.Duration {
	if since, ok := w[condition]; ok {
		return now() - since
	}
	return 0
}
