package raft

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/engine/client"
)

// ClientConfig configures a client. The zero value of a field means its default.
type ClientConfig struct {
	// Members are raft actors of the group. One is enough. With more, the client also finds a
	// leader when the first one has stopped. Required.
	Members []*actor.PID
	// NoSession proposes commands without a session: a command of unknown outcome is not sent
	// again, since it could be applied twice. It may also be applied after later commands.
	NoSession bool
	// Term fences the commands: they are applied before any command of a later leader, or never.
	// Members is one member in the client's actor system. While that does not lead in this term,
	// commands fail with [ErrFenced]. No other member gets them, so they have no session, as with
	// NoSession. Default: no fence.
	Term Term
	// Version is the [Config].Version of this program. Default: that of the member that gets a
	// command.
	Version *uint32
	// InFlightMax limits the proposals in flight, and also the other requests. Further ones wait.
	// Default 4,096, at most 65,535. If it is set, a further command of [Client.Ask] fails at once
	// with [ErrOverloaded].
	InFlightMax int
	// InFlightBytesMax limits the bytes of the commands in flight, and also those of other
	// requests. Further ones wait. A larger one is sent alone. The commands of [Client.Ask] that
	// wait may take as much memory again. Default 64 MiB.
	InFlightBytesMax int
	// NoPacing sends each command of [Client.Ask] and [Client.ProposeAsync] as soon as there is
	// room. A burst can then use all of its time, but if that is too short, the commands in flight
	// fail with [ErrUnknown]. By default, those that may be too late fail with [ErrOverloaded]
	// instead, if they have a callback.
	NoPacing bool
	// Logger gets the client's log records. Default: the actor system's logger.
	Logger hclog.Logger

	_ struct{} // literals name their fields, so that a release can add one
}

// Validate reports all errors of the configuration, and changes nothing.
func (c ClientConfig) Validate() error {
	return c.internal().Validate()
}

func (c ClientConfig) internal() client.Config {
	return client.Config{
		Members: c.Members, NoSession: c.NoSession, Term: c.Term, Version: c.Version,
		InFlightMax: c.InFlightMax, InFlightBytesMax: c.InFlightBytesMax, NoPacing: c.NoPacing,
		Logger: c.Logger,
	}
}
