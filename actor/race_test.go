//go:build race

package raft

// raceEnabled reports whether this is a build with the race detector, and the invariants that come with it.
const raceEnabled = true
