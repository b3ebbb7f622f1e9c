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
	r.intake.handleRequests() // rejects the remaining ones of the turn
}

// start opens the member and starts its children. An error fails the member.
func (r *raftActor) start(ctx actor.Context) {
	defer close(r.started)
	r.self = actor.NewPID(ctx.Self().Address, ctx.Self().Id) // the keeper may change the original
	r.beginRunning()
	r.logger, r.reporter.recorded = newMemberLogger(r.cfg, r.system, &r.stats)
	r.events = newPublisher(r.cfg, r.system, &r.stats, r.logger)
	r.history.start()
	r.comparisons.recallVerdict()
	r.publishedStatus.update()
	from := r.storage.Log().Snapshot().Index
	r.stats.IsRestoring.Store(from > 0)
	r.hub.Start(subscribe.Config{
		System: r.system, Member: r.self, Stats: &r.stats, SubscribersMax: r.cfg.SubscribersMax,
		Applied: from, GroupID: r.publishedStatus.groupID,
		Now: r.history.Now, CatchUp: r.catchUpOfHub(),
	}, func(hub actor.Producer) *actor.PID { return r.children.spawnChild("subscriptions", hub) })
	r.mailbox = mailbox.FromContext(ctx)
	r.mailbox.Intercept(r.inline.handle)
	clock := ticker.Of(r.system, r.cfg.Timer, r.cfg.TickInterval)
	r.children.spawnMeter(r.reporter.status, clock)
	link, err := r.cfg.Transport.Register(r.cfg.Group, r.cfg.ID,
		peerReceiver{r.mailbox, &r.transportReports, r.keeper, &r.publishedStatus})
	if err != nil {
		r.fail(fmt.Errorf("raft: joining the transport: %w", err))
		return
	}
	own, losses := hooks.LinkOf(r.cfg.Transport, link)
	hooks.Warn(r.logger.Warn, append(r.storageLosses, losses...))
	r.link, r.ownLink = link, own
	r.addresses.configureLink()
	r.removalDetector.updateMembership(0)
	r.feed.start(&r.children, r.newMachine)
	r.transfers.lastID = r.cfg.Seed
	r.random = rand.New(rand.NewPCG(r.cfg.Seed, r.cfg.Seed))
	r.ticks.start(clock, r.mailbox)
	r.storage.OnCompactionNeeded(r.snapshots.onCompactionNeeded)
	r.reportToKit()
	r.storage.OnFailure(func(err error) { r.mailbox.PostUserMessage(&process.Failed{Err: err}) })
	r.notices.started()
	r.notify(keeper.Started{
		Status: r.reporter.status, Wake: func() { r.mailbox.PostUserMessage(ticksPassed{}) },
		FinishCommands: r.finishCommands,
	})
	r.step(&node.Tick{Time: r.time.now()}) // restores the snapshot, and syncs the founding entry
	// The first campaign needs the priority.
	r.fitness.update(&r.publishedStatus.now, r.feed.machineApplied())
	if r.mayLeadAtOnce() && !r.founding.isDelayed() {
		r.step(&node.Campaign{Yield: true})
	}
	r.endTurn()
}

// open opens the storage and creates the node.
func (r *raftActor) open() error {
	_ = program() // an upgrade may replace the file later
	storage, err := r.cfg.Store.Open(r.cfg.Group, r.cfg.ID)
	if err != nil {
		return fmt.Errorf("raft: opening the store: %w", err)
	}
	n, err := node.New(r.cfg.NodeConfig(), storage.Log())
	if err = errors.Join(err, r.cfg.CheckFounderAddresses()); err != nil {
		return errors.Join(fmt.Errorf("raft: starting the member: %w", err), storage.Close())
	}
	r.storage, r.node = storage, n
	r.disk, r.storageLosses = hooks.StorageOf(storage)
	if !r.cfg.Compress {
		r.snapshots.unwanted.index = n.Status().Snapshot
	}
	r.held.stats = &r.stats
	r.held.onSynced = func(seq uint64, err error) {
		var at time.Duration
		if err == nil {
			at = r.stats.SyncDone(seq)
			if needsTurn := r.relay.onSynced(seq, at); !needsTurn {
				return
			}
		}
		// not by PID, which may belong to a restarted member
		r.mailbox.PostUserMessage(&syncDone{seq: seq, err: err, time: at})
	}
	return nil
}

// fail ends the member. The application can spawn it again.
func (r *raftActor) fail(err error) {
	if r.failure != nil || r.stopped {
		return
	}
	r.failure = err
	r.halt() // before any event or reply
	r.children.meterFailure()
	r.logger.ErrorForced("member failed", err)
	r.notices.publishNoLeader()
	r.events.PostForced(&event.Failed{Group: r.cfg.Group, Member: r.cfg.ID, Err: err})
	if r.cfg.OnFailure != nil {
		r.reported = make(chan struct{})
		go func() {
			defer close(r.reported)
			r.cfg.OnFailure(err)
		}()
	}
	if r.ownLink != nil {
		r.ownLink.RecordFailure(err)
	}
	r.disconnect()
	r.children.ctx.Stop(r.children.ctx.Self())
}

// stop rejects all pending requests.
func (r *raftActor) stop() {
	r.halt()
	r.disconnect()
	if r.failure == nil {
		r.notices.publishNoLeader()
		r.logger.Info("member stopped")
	}
	r.stopped = true
}

// halt ends the member's status, and passes the last one to the keeper.
func (r *raftActor) halt() {
	r.isHalted.Store(true)
	r.endRunning()
	last := r.publishedStatus.ownStatus()
	r.publishedStatus.stop()
	if last != nil {
		_, group, _ := r.publishedStatus.belonging()
		r.notify(keeper.Halted{
			Failure: r.failure, Status: last, Group: group,
			MeterFailure: r.children.meterLateFailure, HasPlainForwards: r.intake.hasPlainForwards,
		})
	}
}

// disconnect disconnects the member from the timer and the transport, and rejects all requests.
func (r *raftActor) disconnect() {
	r.ticks.stop()
	r.dispatcher.wakeAt(0)
	r.relay.close()
	if r.link != nil {
		r.link.Leave()
	}
	r.removalDetector.stop()
	r.admitted.stop()
}

// close runs when all children have stopped, so that no actor uses the storage.
func (r *raftActor) close() {
	r.backups.readers.Close()
	if r.storage != nil {
		if err := r.storage.Close(); err != nil {
			r.logger.Error("closing the storage", "error", err)
		}
	}
	r.endState(registry.Spawned)
	r.notify(keeper.Stopped{Self: r.children.ctx.Self()})
	r.feed.runner.Close()
	r.children.stopMeter()
	r.events.Close()
	r.logger.Close()
	if r.cfg.OnStopped != nil {
		go func() {
			if r.reported != nil {
				awaitClosed(r.reported, reportTimeout)
			}
			r.cfg.OnStopped()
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
	isNetwork := r.transport.Addressed != nil
	return !isNetwork || r.node.Status().LastIndex > 1 || r.node.Configuration().VoterCount() != 1
}

// reportToKit makes the member known to the test kit, if it runs in a process of that kit.
func (r *raftActor) reportToKit() {
	if kit := hooks.KitOf(r.system); kit != nil {
		kit.OnRaftActor(hooks.RaftActor{
			Group: r.cfg.Group, PID: r.self, IsSpawned: r.keeper == nil,
			Compact: func(through uint64) { r.snapshots.onCompactionNeeded(node.Index(through)) },
		})
	}
}
