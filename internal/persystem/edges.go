package persystem

import (
	"context"
	"net"

	"github.com/asynkron/protoactor-go/actor"
)

// Edges are the places where an actor system meets its machine. A simulation sets them before the
// first member or client starts. Each field that is zero means the real thing.
type Edges struct {
	Listen func(address string) (net.Listener, error)
	Dial   func(ctx context.Context, address string) (net.Conn, error)
	// SegmentBytes is the size of the log's files in the stores that package host opens.
	SegmentBytes int64
}

var edges = NewSlot[Edges](nil)

// EdgesOf returns the edges of an actor system.
func EdgesOf(system *actor.ActorSystem) *Edges { return edges.Of(system) }
