package raft

import (
	"runtime/debug"
	"testing"

	cmap "github.com/orcaman/concurrent-map"
)

// Actor systems are cheaper with one shard: see internal/simtest/registry.go.
func init() { cmap.SHARD_COUNT = 1 }

// TestMain lets garbage wait: the tests make thousands of actor systems, and keep none.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	m.Run()
}
