//go:build !oldrelease

package main

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
)

// allowMemory is the step for a member without Dir.
func allowMemory(o *raftactor.Options) { o.InMemory = true }

// keepNothing is the step for a durable kind without a state.
func keepNothing(ctx actor.Context) { raftcluster.Keep(ctx, new(struct{})) }
