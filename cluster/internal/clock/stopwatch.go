package clock

import (
	"cmp"
	"time"
)

// A Stopwatch records, for each condition that currently holds, since when it has held without
// interruption.
type Stopwatch[K comparable] map[K]Instant

// Next returns a new stopwatch for the conditions that hold now.
func (w Stopwatch[K]) Next(conditions []K) Stopwatch[K] {
	next := Stopwatch[K]{}
	for _, c := range conditions {
		next[c] = cmp.Or(w[c], Now())
	}
	return next
}

// Elapsed returns how long a condition has held, or zero if it does not hold.
func (w Stopwatch[K]) Elapsed(condition K) time.Duration {
	if since, ok := w[condition]; ok {
		return Now() - since
	}
	return 0
}
