package routing

import (
	"maps"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/copies"
	"example.com/raftactor/cluster/internal/roster"
)

// Linger is how long a process that has left can still send and receive messages. Proto.Cluster's
// Shutdown stops remoting after twice that time.
const Linger = time.Second

// A View is a committed state as this process has seen it. It may be old, and never changes.
type View struct {
	*roster.State
	// Peers contains a peer for each lease that has not ended.
	Peers map[roster.Epoch]*Peer
	// Suspicions measures the time since this process first saw each suspicion, which is always
	// after its commit.
	Suspicions clock.Stopwatch[roster.Epoch]
	// HasHad contains the kinds of this view and of all earlier views.
	HasHad map[string]bool
	// GrownAt is the instant at which the last new peer appeared.
	GrownAt clock.Instant
	// Replaced is closed when there is a newer view.
	Replaced chan struct{}
	// Copies contains the catalog of durable grains.
	Copies copies.View
}

// A Peer is the process that holds a lease, as the destination of requests for the lease's shards.
type Peer struct {
	Lease roster.Epoch
	// Activator is the PID that receives the requests and the probes.
	Activator *actor.PID
	// HasAnswered is true if the peer has answered a probe since its connection last broke.
	HasAnswered atomic.Bool
	// missedProbes counts the consecutive rounds of [Reach] in which the peer has not answered.
	missedProbes atomic.Int64
	// zone is nil until the peer has answered a probe of [Reach].
	zone atomic.Pointer[string]
	// Gone is closed when no reply is expected any more.
	Gone chan struct{}
}

// Next returns the view of a newer state. It closes Gone for each peer whose lease has ended.
func (v *View) Next(s *roster.State) *View {
	next := &View{
		State: s, Peers: map[roster.Epoch]*Peer{}, HasHad: map[string]bool{}, GrownAt: v.GrownAt,
		Replaced: make(chan struct{}),
	}
	next.Copies = s.CopiesView()
	next.Copies.Replaced = next.Replaced
	maps.Copy(next.HasHad, v.HasHad)
	for kind := range s.Shards {
		next.HasHad[kind] = true
	}
	// A process may enter the catalog before it has a lease.
	for _, kind := range next.Copies.Catalog.Kinds() {
		next.HasHad[kind] = true
	}
	var suspicions []roster.Epoch
	for _, p := range s.Processes {
		if p.HasEnded {
			continue
		}
		suspicions = append(suspicions, p.Suspicion)
		if next.Peers[p.Lease] = v.Peers[p.Lease]; next.Peers[p.Lease] == nil {
			next.Peers[p.Lease] = &Peer{
				Lease: p.Lease, Activator: actor.NewPID(p.Applicant.Address, ActivatorName),
				Gone: make(chan struct{}),
			}
			next.GrownAt = clock.Now()
		}
	}
	next.Suspicions = v.Suspicions.Next(suspicions)
	for lease, former := range v.Peers {
		switch p := s.Process(lease); {
		case next.Peers[lease] != nil:
		case p != nil && !p.HasLeft(): // the lease has expired
			close(former.Gone)
		default: // the process has released its lease, and may still reply
			time.AfterFunc(Linger, func() { close(former.Gone) })
		}
	}
	return next
}
