package actortest

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/raftpb"
)

// The code under test, which this package cannot import. Package testmain sets these variables
// before the first test.
var (
	// Health is raft.Health.
	Health func(context.Context, *actor.ActorSystem, *actor.PID) error
	// ErrNotLive and ErrNotReady are the errors of Health.
	ErrNotLive, ErrNotReady error
	// ProblemsOf returns the problems in a raft.UnhealthyError, and nil for any other error.
	ProblemsOf func(error) []*raftpb.Problem
)
