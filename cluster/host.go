package raftcluster

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/durable/chain"
)

// A host runs the ordinary grains of this process, and receives their requests. It is an
// [actor.Process] and not an actor, because a mailbox would unpack a batch or obey a PoisonPill
// that is meant for a grain. All methods are safe for concurrent use.
type host struct {
	userMessagesOnly
	cluster    *cluster.Cluster
	router     *router
	options    Options
	logger     *slog.Logger
	meter      *meter
	protoMeter *protoMeter
	chains     *chain.Tracker
	// changed wakes run.
	changed chan struct{}
	// lastRejection is the instant at which the host last rejected a message: a probe, a request from
	// a caller with an outdated view, or a request for a grain that fails to start.
	lastRejection atomic.Int64
	// isContacted is set by each message from another process. [reach] clears it in each round of
	// probes.
	isContacted atomic.Bool

	mu sync.Mutex // guards the fields below, and the shards
	// lease is the newest lease, or nil. state is updated independently, so it may not list this lease
	// yet, or may already show its end.
	lease  *lease
	state  *state
	shards map[shardID]*ownedShard
	// queued lists the shards that wait for their move, and draining the shards whose move has
	// begun. lost lists the shards that this process no longer owns, but whose grains have not all
	// stopped.
	queued, draining, lost []*ownedShard
	// lastProgress is the last instant at which a move began, or a moving grain stopped.
	lastProgress instant
	// active counts the activations, including those in lost shards.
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
	if !ok || h.router.serveTopics(request) || request.Sender == nil {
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

// ReceiveUnknown implements [protoremote.UnknownReceiver].
func (h *host) ReceiveUnknown(request *actor.MessageEnvelope, reason string) {
	if request.Sender != nil {
		request.SetHeader(undecodedHeader, reason)
		sendRejection(h.cluster.ActorSystem, request, "")
	}
}

func wantsPID(message any) bool {
	_, ok := message.(*cluster.ActivationRequest)
	return ok
}

// find returns the activation for a request, and activates the grain if necessary. It returns nil
// if the request must be rejected, together with the cause if the grain fails to start.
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
	case grain.isFailing() && grain.turnBegan.Load() != 0: // the grain is restarting
		return nil, grain.cause()
	}
	return grain, ""
}

// activate starts a new activation of a grain. It returns nil if the lease has ended or the shard
// has run out of tokens. While the grain backs off after a failed start, it returns nil and the
// cause. The caller holds mu.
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

// announce publishes an event about a stopped grain, as Proto.Cluster's disthash lookup does. The
// event goes to this process, and to every other process whose lease is neither suspected nor
// ended.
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
		// If a release has failed, do not begin to move another batch of shards: they could not be
		// released either.
		if h.release(ctx, g) == nil && h.isBatchDue() {
			if !isCutOff() {
				// Let remoting send the ActivationTerminated events of the last batch first, or requests would
				// queue behind them.
				h.router.flush(ctx)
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

// countShards returns the number of shards that this process owns, and how many of them wait for
// their move.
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
