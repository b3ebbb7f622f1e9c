package raftcluster

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/durable"
)

// A host has the grains of this process. It is no actor, because a mailbox would unpack batches and
// obey a PoisonPill that are meant for a grain. All methods are safe for concurrent use.
type host struct {
	userMessagesOnly
	cluster    *cluster.Cluster
	router     *router
	options    Options
	logger     *slog.Logger
	meter      *meter
	protoMeter *protoMeter
	chains     *durable.Chains
	// changed wakes run.
	changed chan struct{}
	// lastRejection is the instant at which a caller last had a wrong view, or a probe.
	lastRejection atomic.Int64
	// isContacted is set by each message from another process.
	isContacted atomic.Bool

	mu sync.Mutex // guards the fields below, and the shards
	// lease is the newest one, or nil. state may be older or newer than it.
	lease  *lease
	state  *state
	shards map[shardID]*ownedShard
	// queued are the shards that wait for their move, and draining those whose move has begun.
	// lost are those that have gone with grains that had not stopped.
	queued, draining, lost []*ownedShard
	// lastProgress is the instant at which a move has last begun, or stopped a grain.
	lastProgress instant
	// active counts the activations, also those that have lost their shard.
	active   int
	failures failures
}

func newHost(p *Provider) *host {
	h := &host{
		cluster: p.cluster, router: p.router, options: p.options, logger: p.logger,
		meter: p.meter, protoMeter: p.protoMeter, changed: make(chan struct{}, 1),
		state: &state{}, shards: map[shardID]*ownedShard{}, chains: &p.durable.Chains,
	}
	p.cluster.ActorSystem.ProcessRegistry.Add(h, hostName)
	return h
}

// SendUserMessage implements [actor.Process].
func (h *host) SendUserMessage(_ *actor.PID, message any) {
	request, ok := message.(*actor.MessageEnvelope)
	if !ok || request.Sender == nil {
		return
	}
	system := h.cluster.ActorSystem
	if !h.isContacted.Load() && request.Sender.Address != system.Address() {
		h.isContacted.Store(true)
	}
	grain, cause := h.find(request)
	switch {
	case grain == nil:
		h.lastRejection.Store(int64(now()))
		if !isRequest(request) && h.router.zone != "" {
			request = &actor.MessageEnvelope{Sender: request.Sender}
			request.SetHeader(zoneHeader, h.router.zone)
		}
		sendRejection(system, request, cause)
	case wantsPID(request.Message):
		go func() {
			if pid := grain.awaitPID(); pid != nil {
				system.Root.Send(request.Sender, &cluster.ActivationResponse{Pid: pid})
			} else {
				sendRejection(system, request, grain.cause())
			}
		}()
	default:
		grain.post(request)
	}
	if grain != nil && grain.move.hasBegun() && !grain.isDraining.Swap(true) {
		grain.drain(grain.move)
	}
}

func wantsPID(message any) bool {
	_, ok := message.(*cluster.ActivationRequest)
	return ok
}

// find returns the activation for a request. Otherwise it may return why the grain fails to start.
func (h *host) find(request *actor.MessageEnvelope) (grain *activation, cause string) {
	to := parseDestination(request.GetHeader(destinationHeader))
	id := shardID{to.kind, shardOf(to.identity)}
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.shards[id]
	if s == nil || s.isSealed || to.lease != h.lease.id {
		return nil, ""
	}
	grain = s.grains[to.identity]
	switch {
	case s.move.hasBegun() && !s.move.admits(timingOf(request, h.cluster), grain != nil):
		return nil, ""
	case grain == nil && wantsPID(request.Message):
		return h.activate(s, to, forPID)
	case grain == nil:
		return h.activate(s, to, forRequest)
	case grain.isFailing() && grain.turnBegan.Load() != 0: // it tries again
		return nil, grain.cause()
	}
	return grain, ""
}

// activate returns nil without a lease or a token, and with the cause after a failure. The caller
// holds mu.
func (h *host) activate(
	s *ownedShard, to destination, why purpose,
) (grain *activation, cause string) {
	if s.activations == activationsMax {
		h.drain(s)
		return nil, ""
	}
	if cause := h.failures.pausing(to); cause != "" || !h.lease.isValid() {
		return nil, cause
	}
	s.activations++
	h.active++
	h.protoMeter.setGrains(h.active)
	var a *activation
	a = newActivation(h, to, s.since.token(s.activations), h.lease, func(pid *actor.PID) {
		h.onStopped(s, a, why)
		if pid != nil {
			h.announce(&cluster.ActivationTerminated{Pid: pid, ClusterIdentity: a.grain})
		}
	})
	if s.grains == nil {
		s.grains = map[string]*activation{}
	}
	s.grains[to.identity] = a
	a.move = s.move
	go func() {
		a.start()
		h.protoMeter.onSpawn(to.kind, a.began)
		a.open()
	}()
	return a, ""
}

func (h *host) onStopped(s *ownedShard, a *activation, why purpose) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.active--
	h.protoMeter.setGrains(h.active)
	delete(s.grains, a.grain.Identity)
	h.failures.record(a, why)
	h.onProgress(s)
}

// announce publishes the end of a grain in all members, as disthash does.
func (h *host) announce(event *cluster.ActivationTerminated) {
	system := h.cluster.ActorSystem
	for _, p := range h.router.current().Processes {
		if !p.HasEnded && p.Suspicion == 0 && p.Applicant.Address != system.Address() {
			system.Root.Send(actor.NewPID(p.Applicant.Address, "eventstream"), event)
		}
	}
	go system.EventStream.Publish(event) // the program's handlers may take any time
}

// run moves shards, and keeps singletons active. isCutOff reports whether remoting has stopped
// reaching this process.
func (h *host) run(ctx context.Context, g *group, isCutOff func() bool) {
	for wait(ctx, tick, h.changed) {
		// After a failed release, more shards would only wait for the group.
		if h.release(ctx, g) == nil && h.isBatchDue() {
			if !isCutOff() {
				h.router.flush(ctx) // requests would wait behind the announcements of stopped grains
			}
			h.beginBatch()
		}
		h.activateSingletons()
	}
}

func (h *host) activateSingletons() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, grain := range h.options.Singletons {
		s := h.shards[shardID{grain.Kind, shardOf(grain.Identity)}]
		if s != nil && !s.move.hasBegun() && s.grains[grain.Identity] == nil {
			h.activate(s, destination{h.lease.id, grain.Kind, grain.Identity}, forSingleton)
		}
	}
}

// newestLease returns nil before the first lease, and after Close.
func (h *host) newestLease() *lease {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.lease
}

// countShards returns the number of shards, and of those that wait for their move.
func (h *host) countShards() (all, queued int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.shards), len(h.queued)
}

func (h *host) countGrains() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.active
}
