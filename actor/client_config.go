package raft

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/client"
)

// ClientConfig configures a client. The zero value of a field means its default.
type ClientConfig struct {
	// Members are raft actors of the group. At least one is required. With more, the client finds a
	// leader even if the first one has stopped.
	Members []*actor.PID
	// NoSession proposes commands without a session. The client then does not retry a command whose
	// outcome is unknown, because it could be applied twice. A command with an unknown outcome may
	// also be applied after later commands.
	NoSession bool
	// Term fences the commands: each is applied before any command of a later leader, or never.
	// Members must then be one member in the client's actor system. While that member does not lead
	// in this term, commands fail with [ErrFenced]. Fenced commands are never retried at another
	// member, so they use no session, as with NoSession. By default, there is no fence.
	Term Term
	// Version is the [Config].Version of this program. The default is the version of the member
	// that receives a command.
	Version *uint32
	// InFlightMax limits the proposals in flight, and separately the other requests. Further ones
	// wait. The default is 4,096, and the maximum is 65,535. If you set it, a further command of
	// [Client.Ask] does not wait, but fails at once with [ErrOverloaded].
	InFlightMax int
	// InFlightBytesMax limits the size of the commands in flight, and separately the size of the
	// other requests. Further ones wait, and a larger request is sent alone. The queued commands of
	// [Client.Ask] may take as much memory again. The default is 64 MiB, or less in a small
	// container.
	InFlightBytesMax int
	// NoPacing turns off the pacing of [Client.Ask] and [Client.ProposeAsync]. With pacing, the client
	// does not send a command with a callback if it would miss its deadline. That command fails with
	// [ErrOverloaded], and has no effect. Commands without a deadline are paced only during a Shutdown
	// with a deadline. Calls of [Client.Propose] are never paced.
	//
	// Without pacing, a burst can use its whole timeout, but the commands that are in flight at
	// their deadline fail with [ErrUnknown].
	NoPacing bool
	// Logger gets the client's log records. Default: the actor system's logger.
	Logger hclog.Logger

	_ struct{} // forces keyed literals, so that a release can add a field
}

// Validate returns an error that lists everything that is wrong with the configuration.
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
