package raftctl

import (
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"
)

// A SystemFactory returns a new actor system.
type SystemFactory func() *actor.ActorSystem

// NewSystem is the factory for real use, as opposed to a simulation.
func NewSystem() *actor.ActorSystem { return actor.NewActorSystem(actor.WithLoggerFactory(quiet)) }

// quiet is the logger of the client's actor system: errors are printed once, by the command.
func quiet(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
