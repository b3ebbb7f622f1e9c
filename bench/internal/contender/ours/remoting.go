package ours

import (
	"context"
	"net/netip"

	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/workload"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/remoting"
)

// OverRemoting is ours, but its members talk through Proto.Actor's remoting instead of the
// link.
var OverRemoting = contender.Contender{
	Name:      Name + "-over-remoting",
	Kinds:     []workload.Kind{workload.InProcesses, workload.InFailover},
	IsVariant: true, HandsOver: true,
	Start: func(p contender.Plan) ([]contender.Replica, error) {
		return startMembersWith(p, connectByRemoting)
	},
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
