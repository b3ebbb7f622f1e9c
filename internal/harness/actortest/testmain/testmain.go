// Package testmain is the TestMain of the packages that use [actortest]. Call it from an external
// test package, because it imports the code under test.
package testmain

import (
	"errors"
	"runtime/debug"
	"testing"

	cmap "github.com/orcaman/concurrent-map"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/actortest"
)

// Run connects the fixtures to the code under test, and runs the tests.
func Run(m *testing.M) {
	actortest.Health, actortest.ProblemsOf = raft.Health, problemsOf
	actortest.ErrNotLive, actortest.ErrNotReady = raft.ErrNotLive, raft.ErrNotReady
	// Actor systems are cheaper with one shard: see internal/harness/simtest/registry.go.
	cmap.SHARD_COUNT = 1
	// Garbage may wait: the tests make thousands of actor systems, and keep none.
	debug.SetGCPercent(400)
	m.Run()
}

func problemsOf(err error) []*raft.Problem {
	if unhealthy, ok := errors.AsType[*raft.UnhealthyError](err); ok {
		return unhealthy.Problems
	}
	return nil
}
