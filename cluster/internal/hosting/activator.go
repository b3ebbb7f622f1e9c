package hosting

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/durable/chain"
	"example.com/raftactor/cluster/internal/lease"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
)

// Config contains the parts of the provider that an [Activator] uses.
type Config struct {
	Cluster *cluster.Cluster
	Router  *routing.Router
	Logger  *slog.Logger
	Chains  *chain.Tracker
	// DrainTimeout limits the move of a shard, and ReleaseTimeout the proposal of its release.
	DrainTimeout, ReleaseTimeout time.Duration
	// Singletons lists the grains that stay active without requests.
	Singletons []*cluster.ClusterIdentity

	// OnCount is called with each new number of activations, under the activator's lock.
	OnCount func(activations int)
	// OnSpawn is called after the spawn of a grain, with the start of its activation.
	OnSpawn func(kind string, began clock.Instant)
	// OnMove is called after the release of a shard.
	OnMove func(kind string, took time.Duration)
}

// An Activator runs the ordinary grains of this process, and receives their requests. It is an
// [actor.Process] and not an actor, because a mailbox would unpack a batch or obey a PoisonPill
// that is meant for a grain. All methods are safe for concurrent use.
type Activator struct {
	userMessagesOnly
	Config
	// changed wakes Run.
	changed chan struct{}
	// lastRejection is the instant at which the activator last rejected a message: a probe, a
	// request from a caller with an outdated view, or a request for a grain that fails to start.
	lastRejection atomic.Int64

	mu sync.Mutex // guards the fields below, and the shards
	// lease is the newest lease, or nil. state is updated independently, so it may not list this
	// lease yet, or may already show its end.
	lease  *lease.Lease
	state  *roster.State
	shards map[roster.ShardID]*ownedShard
	// queued lists the shards that wait for their move, and draining the shards whose move has
	// begun. lost lists the shards that this process no longer owns, but whose grains have not all
	// stopped.
	queued, draining, lost []*ownedShard
	// lastProgress is the last instant at which a move began, or a moving grain stopped.
	lastProgress clock.Instant
	// active counts the activations, including those in lost shards.
	active   int
	failures failures
}

// NewActivator returns an activator without a lease, and registers it in the actor system.
func NewActivator(config Config) *Activator {
	act := &Activator{
		Config: config, changed: make(chan struct{}, 1),
		state: &roster.State{}, shards: map[roster.ShardID]*ownedShard{},
	}
	config.Cluster.ActorSystem.ProcessRegistry.Add(act, routing.ActivatorName)
	return act
}

// SendUserMessage implements [actor.Process].
func (act *Activator) SendUserMessage(_ *actor.PID, message any) {
	request, ok := message.(*actor.MessageEnvelope)
	if !ok || act.Router.ServeTopics(request) || request.Sender == nil {
		return
	}
	system := act.Cluster.ActorSystem
	act.Router.RecordContact(request.Sender)
	grain, cause := act.find(request)
	switch {
	case grain == nil:
		act.lastRejection.Store(int64(clock.Now()))
		if !routing.IsRequest(request) && act.Router.Zone != "" {
			request = &actor.MessageEnvelope{Sender: request.Sender}
			request.SetHeader(routing.ZoneHeader, act.Router.Zone)
		}
		routing.SendRejection(system, request, cause)
	case routing.WantsPID(request.Message):
		go func() {
			if pid := grain.awaitPID(); pid != nil {
				system.Root.Send(request.Sender, &cluster.ActivationResponse{Pid: pid})
			} else {
				routing.SendRejection(system, request, grain.cause())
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
func (act *Activator) ReceiveUnknown(request *actor.MessageEnvelope, reason string) {
	if request.Sender != nil {
		request.SetHeader(routing.UndecodedHeader, reason)
		routing.SendRejection(act.Cluster.ActorSystem, request, "")
	}
}

// find returns the activation for a request, and activates the grain if necessary. It returns nil
// if the request must be rejected, together with the cause if the grain fails to start.
func (act *Activator) find(request *actor.MessageEnvelope) (grain *activation, cause string) {
	to := routing.ParseDestination(request.GetHeader(routing.DestinationHeader))
	id := roster.ShardID{Kind: to.Kind, Index: roster.ShardOf(to.Identity)}
	act.mu.Lock()
	defer act.mu.Unlock()
	s := act.shards[id]
	if s == nil || s.isSealed || to.Lease != act.lease.ID {
		return nil, ""
	}
	grain = s.grains[to.Identity]
	switch {
	case s.move.hasBegun() && !s.move.admits(routing.TimingOf(request, act.Cluster), grain != nil):
		return nil, ""
	case grain == nil && routing.WantsPID(request.Message):
		return act.activate(s, to, forPID)
	case grain == nil:
		return act.activate(s, to, forRequest)
	case grain.isFailing() && grain.turnBegan.Load() != 0: // the grain is restarting
		return nil, grain.cause()
	}
	return grain, ""
}

// activate starts a new activation of a grain. It returns nil if the lease has ended or the shard
// has run out of tokens. While the grain backs off after a failed start, it returns nil and the
// cause. The caller holds mu.
func (act *Activator) activate(
	s *ownedShard, to routing.Destination, why purpose,
) (grain *activation, cause string) {
	if s.activations == roster.ActivationsMax {
		act.drain(s)
		return nil, ""
	}
	if cause := act.failures.pausing(to); cause != "" || !act.lease.IsValid() {
		return nil, cause
	}
	s.activations++
	act.active++
	act.OnCount(act.active)
	var a *activation
	a = newActivation(act, to, s.since.Token(s.activations), act.lease, func(pid *actor.PID) {
		act.onStopped(s, a, why)
		if pid != nil {
			act.announce(&cluster.ActivationTerminated{Pid: pid, ClusterIdentity: a.grain})
		}
	})
	if s.grains == nil {
		s.grains = map[string]*activation{}
	}
	s.grains[to.Identity] = a
	a.move = s.move
	go func() {
		a.start()
		act.OnSpawn(to.Kind, a.began)
		a.open()
	}()
	return a, ""
}

func (act *Activator) onStopped(s *ownedShard, a *activation, why purpose) {
	act.mu.Lock()
	defer act.mu.Unlock()
	act.active--
	act.OnCount(act.active)
	delete(s.grains, a.grain.Identity)
	act.failures.record(a, why)
	act.onProgress(s)
}

// announce publishes an event about a stopped grain, as Proto.Cluster's disthash lookup does. The
// event goes to this process, and to every other process whose lease is neither suspected nor
// ended.
func (act *Activator) announce(event *cluster.ActivationTerminated) {
	system := act.Cluster.ActorSystem
	for _, p := range act.Router.Current().Processes {
		if !p.HasEnded && p.Suspicion == 0 && p.Applicant.Address != system.Address() {
			system.Root.Send(actor.NewPID(p.Applicant.Address, "eventstream"), event)
		}
	}
	go system.EventStream.Publish(event) // the program's handlers may take any time
}

// Run moves shards, and keeps singletons active. isCutOff reports whether remoting has stopped
// reaching this process.
func (act *Activator) Run(ctx context.Context, g *roster.Group, isCutOff func() bool) {
	for clock.Wait(ctx, clock.Tick, act.changed) {
		// If a release has failed, do not begin to move another batch of shards: they could not be
		// released either.
		if act.release(ctx, g) == nil && act.isBatchDue() {
			if !isCutOff() {
				// Let remoting send the ActivationTerminated events of the last batch first, or
				// requests would queue behind them.
				act.Router.Flush(ctx)
			}
			act.beginBatch()
		}
		act.activateSingletons()
	}
}

func (act *Activator) activateSingletons() {
	act.mu.Lock()
	defer act.mu.Unlock()
	for _, grain := range act.Singletons {
		s := act.shards[roster.ShardID{Kind: grain.Kind, Index: roster.ShardOf(grain.Identity)}]
		if s != nil && !s.move.hasBegun() && s.grains[grain.Identity] == nil {
			to := routing.Destination{
				Lease: act.lease.ID, Kind: grain.Kind, Identity: grain.Identity,
			}
			act.activate(s, to, forSingleton)
		}
	}
}

// NewestLease returns nil before the first lease, and after Close.
func (act *Activator) NewestLease() *lease.Lease {
	act.mu.Lock()
	defer act.mu.Unlock()
	return act.lease
}

// CountShards returns the number of shards that this process owns, and how many of them wait for
// their move.
func (act *Activator) CountShards() (all, queued int) {
	act.mu.Lock()
	defer act.mu.Unlock()
	return len(act.shards), len(act.queued)
}

// CountGrains returns the number of activations, including those that are stopping.
func (act *Activator) CountGrains() int {
	act.mu.Lock()
	defer act.mu.Unlock()
	return act.active
}

// SinceRejection returns the time since the activator last rejected a message.
func (act *Activator) SinceRejection() time.Duration {
	return clock.Now() - clock.Instant(act.lastRejection.Load())
}

// userMessagesOnly implements the methods of [actor.Process] that an activator does not need. They
// do nothing, so no other actor system can stop the activator.
type userMessagesOnly struct{}

// SendSystemMessage implements [actor.Process].
func (userMessagesOnly) SendSystemMessage(*actor.PID, any) {}

// Stop implements [actor.Process].
func (userMessagesOnly) Stop(*actor.PID) {}
