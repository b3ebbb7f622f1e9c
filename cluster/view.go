package raftcluster

import (
	"maps"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/copies"
	"example.com/raftactor/cluster/internal/roster"
)

// linger is how long a process that has left can still send and receive messages. Proto.Cluster's
// Shutdown stops remoting after twice that time.
const linger = time.Second

// A view is a committed state as this process has seen it. It may be old, and never changes.
type view struct {
	*roster.State
	// peers contains a peer for each lease that has not ended.
	peers map[roster.Epoch]*peer
	// suspicions measures the time since this process first saw each suspicion, which is always
	// after its commit.
	suspicions clock.Stopwatch[roster.Epoch]
	// hasHad contains the kinds of this view and of all earlier views.
	hasHad map[string]bool
	// grownAt is the instant at which the last new peer appeared.
	grownAt clock.Instant
	// replaced is closed when there is a newer view.
	replaced chan struct{}
	// copies contains the catalog of durable grains.
	copies copies.View
}

// A peer is the process that holds a lease, as the destination of requests for the lease's shards.
type peer struct {
	lease roster.Epoch
	// activator is the PID that receives the requests and the probes.
	activator *actor.PID
	// hasAnswered is true if the peer has answered a probe since its connection last broke.
	hasAnswered atomic.Bool
	// missedProbes counts the consecutive rounds of [reach] in which the peer has not answered.
	missedProbes atomic.Int64
	// zone is nil until the peer has answered a probe of [reach].
	zone atomic.Pointer[string]
	// gone is closed when no reply is expected any more.
	gone chan struct{}
}

// next returns the view of a newer state. It closes gone for each peer whose lease has ended.
func (v *view) next(s *roster.State) *view {
	next := &view{
		State: s, peers: map[roster.Epoch]*peer{}, hasHad: map[string]bool{}, grownAt: v.grownAt,
		replaced: make(chan struct{}),
	}
	next.copies = s.CopiesView()
	next.copies.Replaced = next.replaced
	maps.Copy(next.hasHad, v.hasHad)
	for kind := range s.Shards {
		next.hasHad[kind] = true
	}
	// A process may enter the catalog before it has a lease.
	for _, kind := range next.copies.Catalog.Kinds() {
		next.hasHad[kind] = true
	}
	var suspicions []roster.Epoch
	for _, p := range s.Processes {
		if p.HasEnded {
			continue
		}
		suspicions = append(suspicions, p.Suspicion)
		if next.peers[p.Lease] = v.peers[p.Lease]; next.peers[p.Lease] == nil {
			next.peers[p.Lease] = &peer{
				lease: p.Lease, activator: actor.NewPID(p.Applicant.Address, activatorName),
				gone: make(chan struct{}),
			}
			next.grownAt = clock.Now()
		}
	}
	next.suspicions = v.suspicions.Next(suspicions)
	for lease, former := range v.peers {
		switch p := s.Process(lease); {
		case next.peers[lease] != nil:
		case p != nil && !p.HasLeft(): // the lease has expired
			close(former.gone)
		default: // the process has released its lease, and may still reply
			time.AfterFunc(linger, func() { close(former.gone) })
		}
	}
	return next
}
