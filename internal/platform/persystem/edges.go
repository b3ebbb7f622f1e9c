package persystem

import (
	"context"
	"net"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/timer"
)

// Edges are the points at which an actor system touches its host: the network, the clock and the
// disk. A simulation replaces them before the first member or client starts. A zero field means the
// real implementation.
type Edges struct {
	Listen func(address string) (net.Listener, error)
	Dial   func(ctx context.Context, address string) (net.Conn, error)
	// Timer is the source of the ticks of members and clients.
	Timer timer.Source
	// SegmentBytes is the size of the log's files in the stores that package resources opens.
	SegmentBytes int64
	// ChecksumEntries is the number of entries between two checksums of the results.
	ChecksumEntries uint64
	// ClockError is how far the host's wall clock is ahead, in nanoseconds. It may change at any
	// time.
	ClockError atomic.Int64
	// Idle pauses the periodic loops while the simulation skips time.
	Idle *idle.Gate
	// OnApplied gets each command that a state machine has applied. It must not keep the bytes.
	OnApplied func(Applied)
	// Bursts lets a test choose when calls share a request, and count what becomes of those
	// requests.
	Bursts *BurstProbe
}

// A BurstProbe sets the threshold for bursts (request.Burst), and counts them. Several actor
// systems may share one.
type BurstProbe struct {
	// From is the number of calls in flight, including the new one, from which a client forms
	// bursts.
	From int
	// Forwarded counts the bursts that a follower has sent to its leader in one message.
	Formed, Dissolved, PartlyAccepted, Forwarded atomic.Int64
}

// Applied describes a command with its result at one member.
type Applied struct {
	Group string
	// Version is the version of the member's program.
	Version         uint32
	Index, Term     uint64
	TimeUnixNano    int64
	Command, Result []byte
}

var edges = NewSlot[Edges](nil)

// EdgesOf returns the edges of an actor system.
func EdgesOf(system *actor.ActorSystem) *Edges { return edges.Of(system) }

// ClockError returns [Edges].ClockError. It takes no lock.
func ClockError(system *actor.ActorSystem) int64 {
	if e := edges.Find(system); e != nil {
		return e.ClockError.Load()
	}
	return 0
}

// IdleGate returns [Edges].Idle.
func IdleGate(system *actor.ActorSystem) *idle.Gate { return EdgesOf(system).Idle }
