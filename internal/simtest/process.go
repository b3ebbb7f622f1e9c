package simtest

import (
	"context"
	"net"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/internal/persystem"
)

// segmentBytes keeps the stores small. Filling a file of the default size takes most of a test.
const segmentBytes = 256 << 10

// A Process is a program on a host of a [World]. Its fields belong to the test's goroutine.
type Process struct {
	System *actor.ActorSystem
	// Address is HOST:PORT. The process may also listen on other ports of that host.
	Address string
	// Options are for the groups of this process. The test may change them.
	Options raftactor.Options

	world *World
	host  string
}

// Restart gives the process a new actor system. Close its members first.
func (p *Process) Restart(options ...actor.ConfigOption) {
	n := p.world.network
	p.System = p.world.newSystem(p.host, options)
	*persystem.EdgesOf(p.System) = persystem.Edges{
		Listen: func(address string) (net.Listener, error) { return n.listen(p.host, address) },
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return n.dial(ctx, p.host, address)
		},
		SegmentBytes: segmentBytes,
	}
}

// Silence holds all traffic from and to the process, as if its machine had lost its network.
// Connections stay open, and attempts to connect time out.
func (p *Process) Silence() { p.world.network.block(route{p.host, anyHost}) }

// Cut holds the traffic between the process and each of the others.
func (p *Process) Cut(others ...*Process) {
	for _, other := range others {
		p.world.network.block(route{p.host, other.host})
	}
}

// Heal ends the silence of the process, and all cuts that concern it. The held traffic arrives.
func (p *Process) Heal() { p.world.network.heal(p.host) }
