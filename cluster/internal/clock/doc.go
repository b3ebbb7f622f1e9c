// Package clock reads the monotonic clock, and waits, for the loops of a cluster's provider. An
// [Instant] is an integer, so it fits into an atomic variable, and its zero means "never".
package clock
