package raftcluster

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
)

const (
	// drainPatience is the time for which a moving shard finishes its requests without new grains.
	// After it, one grain may be waiting for another one of the shard.
	drainPatience = 250 * time.Millisecond
	// releasesMax keeps a command below the limit of its size.
	releasesMax = 2048
)

// A host has the grains of this process. It is no actor, because a mailbox would unpack batches and
// obey a PoisonPill that are meant for a grain. All methods are safe for concurrent use.
type host struct {
	userMessagesOnly
	cluster *cluster.Cluster
	options Options
	logger  *slog.Logger
	// changed wakes run.
	changed chan struct{}
	// lastRejection is the instant at which a caller last had a wrong view, or a probe.
	lastRejection atomic.Int64

	mu sync.Mutex // guards the fields below, and the shards
	// lease is the newest one, or nil. state may be older or newer than it.
	lease  *lease
	state  *state
	shards map[shardID]*ownedShard
	// active counts the activations, also those that have lost their shard.
	active int
}

// An ownedShard is a shard during one ownership.
type ownedShard struct {
	since       epoch
	activations int
	grains      map[string]*activation
	// drainingSince is zero while the shard stays.
	drainingSince instant
	// isSealed: no message starts any more. isReleased: the group knows that.
	isSealed, isReleased bool
}

func newHost(c *cluster.Cluster, o Options, logger *slog.Logger) *host {
	h := &host{
		cluster: c, options: o, logger: logger, changed: make(chan struct{}, 1),
		state: &state{}, shards: map[shardID]*ownedShard{},
	}
	c.ActorSystem.ProcessRegistry.Add(h, hostName)
	return h
}

// SendUserMessage implements [actor.Process].
func (h *host) SendUserMessage(_ *actor.PID, message any) {
	request, ok := message.(*actor.MessageEnvelope)
	if !ok || request.Sender == nil {
		return
	}
	root := h.cluster.ActorSystem.Root
	grain, isBrief := h.find(parseDestination(request.GetHeader(destinationHeader)))
	if grain == nil {
		h.lastRejection.Store(int64(now()))
		root.Send(request.Sender, rejection)
		return
	}
	if _, wantsPID := request.Message.(*cluster.ActivationRequest); wantsPID {
		go func() {
			pid := grain.awaitPID()
			root.Send(request.Sender, &cluster.ActivationResponse{Pid: pid, Failed: pid == nil})
		}()
	} else {
		grain.post(request)
	}
	if isBrief {
		grain.drain()
	}
}

// find returns the activation for a request, or nil. A shard that is slow to drain may have a grain
// that waits for another one. So it makes brief activations, which stop after their request.
func (h *host) find(to destination) (grain *activation, isBrief bool) {
	id := shardID{to.kind, shardOf(to.identity)}
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.shards[id]
	if s == nil || s.isSealed || to.lease != h.lease.id {
		return nil, false
	}
	grain, isBrief = s.grains[to.identity], s.drainingSince != 0
	if isBrief {
		age := now() - s.drainingSince
		if grain != nil || age < drainPatience || age > h.options.DrainTimeout/2 {
			return nil, false
		}
	}
	if grain == nil {
		grain = h.activate(s, to)
	}
	return grain, isBrief
}

// activate returns nil without a lease or a token. The caller holds mu.
func (h *host) activate(s *ownedShard, to destination) *activation {
	if s.activations == activationsMax {
		h.drain(s)
		return nil
	}
	if !h.lease.isValid() {
		return nil
	}
	s.activations++
	h.active++
	grain := newActivation(h.cluster, to, s.since.token(s.activations), h.lease, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.active--
		delete(s.grains, to.identity)
		h.sealIfDrained(s)
	})
	s.grains[to.identity] = grain
	go grain.start() // the program's producer may take any time
	return grain
}

func (h *host) setLease(l *lease) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lease = l
	h.reconcile()
}

func (h *host) setState(s *state) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if s.Epoch > h.state.Epoch { // an older one could bring back a shard that was released
		h.state = s
		h.reconcile()
	}
}

// reconcile makes the shards those that the lease has in the state. The caller holds mu.
func (h *host) reconcile() {
	isValid := h.lease.isValid()
	for id, s := range h.shards {
		all := h.state.Shards[id.Kind]
		if !isValid || all == nil || all[id.Index].Owner != h.lease.id ||
			all[id.Index].Since != s.since {
			s.revoke()
			delete(h.shards, id)
		}
	}
	if !isValid {
		return
	}
	for kind, all := range h.state.Shards {
		for i, placed := range all {
			if placed.Owner != h.lease.id {
				continue
			}
			id := shardID{kind, i}
			if h.shards[id] == nil {
				h.shards[id] = &ownedShard{since: placed.Since, grains: map[string]*activation{}}
			}
			if placed.IsMoving {
				h.drain(h.shards[id])
			}
		}
	}
}

// drain stops the grains of a shard after their requests. The caller holds mu.
func (h *host) drain(s *ownedShard) {
	if s.drainingSince == 0 {
		s.drainingSince = now()
		for _, grain := range s.grains {
			grain.drain()
		}
		h.sealIfDrained(s)
	}
}

func (h *host) sealIfDrained(s *ownedShard) {
	if s.drainingSince != 0 && len(s.grains) == 0 {
		s.isSealed = true
		select {
		case h.changed <- struct{}{}:
		default:
		}
	}
}

// revoke seals a shard without waiting for its grains.
func (s *ownedShard) revoke() {
	s.isSealed = true
	for _, grain := range s.grains {
		grain.revoke()
	}
}

// run releases drained shards, and keeps singletons active.
func (h *host) run(ctx context.Context, g *group) {
	for wait(ctx, tick, h.changed) {
		release, sealed := h.sweep()
		if len(sealed) > 0 {
			_, err := propose(ctx, g, h.options.Lease/2, release)
			h.mu.Lock()
			for _, s := range sealed {
				s.isReleased = err == nil
			}
			h.mu.Unlock()
		}
		h.activateSingletons()
	}
}

// sweep stops the grains whose time is over, and returns the shards to release.
func (h *host) sweep() (release command, sealed []*ownedShard) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.lease.isValid() {
		h.reconcile()
		return command{}, nil
	}
	release = command{Op: opRelease, Lease: h.lease.id}
	for id, s := range h.shards {
		if !s.isSealed && s.drainingSince != 0 && now()-s.drainingSince > h.options.DrainTimeout {
			h.logger.Warn("a shard moves although its grains have not stopped within DrainTimeout",
				"kind", id.Kind, "grains", len(s.grains))
			s.revoke()
		}
		if s.isSealed && !s.isReleased && len(sealed) < releasesMax {
			release.Released = append(release.Released, ownership{id, s.since})
			sealed = append(sealed, s)
		}
	}
	return release, sealed
}

func (h *host) activateSingletons() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, grain := range h.options.Singletons {
		s := h.shards[shardID{grain.Kind, shardOf(grain.Identity)}]
		if s != nil && s.drainingSince == 0 && s.grains[grain.Identity] == nil {
			h.activate(s, destination{h.lease.id, grain.Kind, grain.Identity})
		}
	}
}

// newestLease returns nil before the first lease, and after Close.
func (h *host) newestLease() *lease {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.lease
}

func (h *host) countShards() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.shards)
}

func (h *host) countGrains() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.active
}
