package resources

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor/internal/contract/hooks"
	raftremote "example.com/raftactor/remote"
)

// connections returns the settings for the connections, with the loaded certificates.
func (c Config) connections() (raftremote.Config, error) {
	certificates, err := c.TLS.Load()
	return raftremote.Config{
		Listen: c.Listen, Advertise: c.Address, TLS: certificates, Insecure: c.Insecure,
		InsecureRemoting: c.InsecureRemoting, CommandBytesMax: c.CommandBytesMax,
		PeerTimeout: c.PeerTimeout, QueueBytesMax: c.QueueBytesMax, Logger: c.Logger,
	}, err
}

// SharePort starts the connections of an actor system, and returns the configuration of a remoting
// that listens for them at cfg.Address. The sets that are opened later use these connections,
// which stop when all sets are closed and release is called.
func SharePort(system *actor.ActorSystem, cfg Config) (
	_ *remote.Config, release func(context.Context), _ error,
) {
	connections, err := cfg.connections()
	if err != nil {
		return nil, nil, err
	}
	sharer := cfg.Remote.Transport().(hooks.PortSharer[raftremote.Config, *remote.Config])
	return sharer.SharePort(system, connections)
}
