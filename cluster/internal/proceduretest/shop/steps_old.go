//go:build oldrelease

package main

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// Release 0.11 needs none of the steps in steps.go.

func allowMemory(*raftactor.Options) {}

func keepNothing(actor.Context) {}
