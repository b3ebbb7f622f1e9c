//go:build !race

package client

// raceEnabled reports whether this is a build with the race detector, and the invariants that come with it.
const raceEnabled = false
