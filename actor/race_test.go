//go:build race

package raft

import cmap "github.com/orcaman/concurrent-map"

// raceEnabled reports whether this is a build with the race detector, and the invariants that come with it.
const raceEnabled = true

// Actor systems are cheaper with one shard: see internal/simtest/race.go.
func init() { cmap.SHARD_COUNT = 1 }
