package raft

import (
	"runtime/debug"
	"testing"
)

// TestMain lets garbage wait: the tests make thousands of actor systems, and keep none.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	m.Run()
}
