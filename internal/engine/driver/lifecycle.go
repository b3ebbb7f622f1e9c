package driver

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/registry"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/internal/engine/ticker"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

var errRestartUnsafe = errors.New("raft: a member cannot be restarted in place, because it " +
	"could vote twice: spawn it again")

// recoverPanic is deferred, and fails the member after a panic or a runtime.Goexit.
func (r *raftActor) recoverPanic(hasReturned *bool) {
	if *hasReturned {
		return
	}
	err := fmt.Errorf("raft: %w", async.ErrGoexit)
	if p := recover(); p != nil {
		var isError bool
		if err, isError = p.(error); !isError {
			err = fmt.Errorf("%v", p)
		}
		var invariant *node.InvariantError
		if !errors.As(err, &invariant) {
			err = fmt.Errorf("raft: panic: %w\n%s", err, debug.Stack())
		}
	}
	r.fail(err)
	r.requests.AbortTurn()
}

// start opens the member and starts its children. An error fails the member.
func (r *raftActor) start(ctx actor.Context) {
	defer close(r.started)
	r.Self = actor.NewPID(ctx.Self().Address, ctx.Self().Id) // the keeper may change the original
	r.beginRunning()
	r.StartReporting()
	r.divergence.Start()
	r.publishStatus()
	from := r.Storage.Log().Snapshot().Index
	r.Stats.IsRestoring.Store(from > 0)
	r.hub.Start(subscribe.Config{
		System: r.System, Member: r.Self, Stats: &r.Stats, SubscribersMax: r.Config.SubscribersMax,
		Applied: from, GroupID: func() uint64 { return r.health.Group().PublicID },
		Now: r.history.Now, CatchUp: r.catchUpOfHub(),
	}, func(hub actor.Producer) *actor.PID { return r.SpawnChild("subscriptions", hub) })
	r.Mailbox = mailbox.FromContext(ctx)
	r.Mailbox.Intercept(r.requests.HandleInline)
	clock := ticker.Of(r.System, r.Config.Timer, r.Config.TickInterval)
	r.meter.start(r.health.Status, clock)
	link, err := r.Config.Transport.Register(r.Config.Group, r.Config.ID,
		peerReceiver{r.Mailbox, &r.transportReports, r.Keeper, r.health, !r.Disk.IsInMemory})
	if err != nil {
		r.fail(fmt.Errorf("raft: joining the transport: %w", err))
		return
	}
	own, losses := hooks.LinkOf(r.Config.Transport, link)
	hooks.Warn(r.Logger.Warn, append(r.storageLosses, losses...))
	r.Link, r.OwnLink = link, own
	r.addresses.ConfigureLink()
	r.membership.Start()
	r.feed.Start(r.newMachine, machineHistory{r.history, &r.hub, r.health},
		r.snapshots.Create)
	r.Random = rand.New(rand.NewPCG(r.Config.Seed, r.Config.Seed))
	r.ticks.Start(clock, r.Wake)
	r.Storage.OnCompactionNeeded(r.snapshots.RequestCompaction)
	r.reportToKit()
	r.Storage.OnFailure(func(err error) { r.Mailbox.PostUserMessage(&process.Failed{Err: err}) })
	r.notices.started()
	r.NotifyKeeper(keeper.Started{
		Status: r.health.Status, Wake: r.Wake,
		FinishCommands: r.finishCommands,
	})
	r.step(&node.Tick{Time: r.time.Now()}) // restores the snapshot, and syncs the founding entry
	// The first campaign needs the priority.
	r.health.UpdateFitness(r.feed.Applied())
	if r.mayLeadAtOnce() && !r.membership.DelaysFounding() {
		r.step(&node.Campaign{Yield: true})
	}
	r.endTurn()
}

// open opens the storage and creates the node.
func (r *raftActor) open() error {
	storage, err := r.Config.Store.Open(r.Config.Group, r.Config.ID)
	if err != nil {
		return fmt.Errorf("raft: opening the store: %w", err)
	}
	n, err := node.New(r.Config.NodeConfig(), storage.Log())
	if err = errors.Join(err, r.Config.CheckFounderAddresses()); err != nil {
		return errors.Join(fmt.Errorf("raft: starting the member: %w", err), storage.Close())
	}
	r.Storage, r.Node = storage, n
	r.Disk, r.storageLosses = hooks.StorageOf(storage)
	return nil
}

// fail ends the member. The application can spawn it again.
func (r *raftActor) fail(err error) {
	if r.Failure != nil || r.IsStopping {
		return
	}
	r.Failure = err
	r.halt() // before any event or reply
	r.meter.recordFailure()
	r.Logger.ErrorForced("member failed", err)
	r.notices.publishNoLeader()
	r.Events.PostForced(&event.Failed{Group: r.Config.Group, Member: r.Config.ID, Err: err})
	if r.Config.OnFailure != nil {
		r.reported = make(chan struct{})
		go func() {
			defer close(r.reported)
			r.Config.OnFailure(err)
		}()
	}
	if r.OwnLink != nil {
		r.OwnLink.RecordFailure(err)
	}
	r.disconnect()
	r.Context.Stop(r.Context.Self())
}

// stop rejects all pending requests.
func (r *raftActor) stop() {
	r.halt()
	r.disconnect()
	if r.Failure == nil {
		r.notices.publishNoLeader()
		r.Logger.Info("member stopped")
	}
	r.IsStopping = true
}

// halt ends the member's status, and passes the last one to the keeper.
func (r *raftActor) halt() {
	r.IsHalted.Store(true)
	r.endRunning()
	if last := r.health.Stop(); last != nil {
		r.NotifyKeeper(keeper.Halted{
			Failure: r.Failure, Status: last, Group: r.health.Group().LoggedID,
			MeterFailure: r.meter.recordLateFailure, HasPlainForwards: r.requests.HasPlainForwards(),
		})
	}
}

// disconnect disconnects the member from the timer and the transport, and rejects all requests.
func (r *raftActor) disconnect() {
	r.ticks.Stop()
	r.syncs.Close()
	if r.Link != nil {
		r.Link.Leave()
	}
	r.membership.Stop()
	r.requests.Stop()
}

// close runs when all children have stopped, so that no actor uses the storage.
func (r *raftActor) close() {
	r.snapshots.Close()
	if r.Storage != nil {
		if err := r.Storage.Close(); err != nil {
			r.Logger.Error("closing the storage", "error", err)
		}
	}
	r.endState(registry.Spawned)
	r.NotifyKeeper(keeper.Stopped{Self: r.Context.Self()})
	r.feed.Close()
	r.meter.stop()
	r.Events.Close()
	r.Logger.Close()
	if r.Config.OnStopped != nil {
		go func() {
			if r.reported != nil {
				awaitClosed(r.reported, reportTimeout)
			}
			r.Config.OnStopped()
		}()
	}
}

// reportTimeout limits the time for which OnStopped waits for OnFailure, which may wait for it.
const reportTimeout = time.Second

// awaitClosed waits until a channel is closed, or for the timeout.
func awaitClosed(done <-chan struct{}, timeout time.Duration) {
	select {
	case <-done:
	case <-time.After(timeout):
	}
}

// mayLeadAtOnce reports whether the member may campaign when it starts. A lone founder on a network
// waits for an election timeout, because members of an existing group may contact it.
func (r *raftActor) mayLeadAtOnce() bool {
	isNetwork := r.Transport.Addressed != nil
	return !isNetwork || r.Node.Status().LastIndex > 1 || r.Node.Configuration().VoterCount() != 1
}

// reportToKit makes the member known to the test kit, if it runs in a process of that kit.
func (r *raftActor) reportToKit() {
	if kit := hooks.KitOf(r.System); kit != nil {
		kit.OnRaftActor(hooks.RaftActor{
			Group: r.Config.Group, PID: r.Self, IsSpawned: r.Keeper == nil,
			Compact: func(through uint64) { r.snapshots.RequestCompaction(node.Index(through)) },
		})
	}
}
