package main

import (
	"context"
	"net/netip"

	"github.com/asynkron/protoactor-go/remote"

	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/remoting"
)

// oursOverRemoting is ours, but its members talk through Proto.Actor's remoting instead of the
// link.
var oursOverRemoting = contender{
	name: ownName + "-over-remoting", kinds: []kind{inProcesses, inFailover},
	isVariant: true, handsOver: true,
	start: func(p plan) ([]replica, error) { return startOursWith(p, connectByRemoting) },
}

func connectByRemoting(h *home, link raftremote.Config) error {
	at := netip.MustParseAddrPort(link.Listen)
	config := remote.Configure(at.Addr().String(), int(at.Port()), remoting.Prepare)
	r := remote.NewRemote(h.system, config)
	r.Start()
	transport, err := remoting.New(h.system, r)
	if err != nil {
		r.Shutdown(false)
		return err
	}
	h.transport = transport
	h.disconnect = func(ctx context.Context) error {
		defer r.Shutdown(false)
		return transport.Stop(ctx)
	}
	return nil
}
