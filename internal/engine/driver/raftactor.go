package driver

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

// raftActor drives one node. It passes messages and actions to its parts, which own the state.
//
// It never waits for the disk, the network or the machine, except for CheckCommand. They report
// with messages.
type raftActor struct {
	core
	// newMachine is called by the applier.
	newMachine func() machine.Machine
	ticks      tickCounter
	time       commandTime
	children   children

	// Requests, in the order of their way.
	inline     inlineRequests
	intake     intake
	validator  validator
	admitted   admittedRequests
	dispatcher dispatcher
	waiting    waitingRequests
	executor   executor
	yielding   yielding
	queries    queries
	localReads localReads
	pages      pages
	rejecter   rejecter

	// Other members.
	addresses        addressBook
	outbox           outbox
	transportReports transportReports
	held             heldMessages
	relay            syncRelay
	orderSupport     orderSupport

	// The machine and its snapshots.
	feed      applierFeed
	hub       subscribe.Hub
	snapshots ownSnapshots
	transfers snapshotTransfers
	backups   backups
	streams   backupStreams
	diskRoom  diskRoom

	// The member's place in its group.
	founding        founding
	catchUp         catchUp
	fitness         fitness
	history         history
	faults          peerFaults
	identity        identity
	standing        standing
	removalDetector removalDetector
	results         results
	comparisons     comparisons

	// Reports.
	publishedStatus publishedStatus
	reporter        statusReporter
	notices         notices

	// storageLosses are logged at the start.
	storageLosses []hooks.Loss
	// started is closed at the end of the start, and reported when OnFailure has returned.
	started, reported chan struct{}

	// Reused events.
	receive node.Receive
	tick    node.Tick
	synced  node.Synced
	applied node.MachineApplied
}

// wire hands each part what it needs.
func (r *raftActor) wire() {
	c := &r.core
	r.time = commandTime{core: c, start: time.Now()}
	r.inline = inlineRequests{core: c, hub: &r.hub, backups: &r.backups, reporter: &r.reporter}
	r.intake = intake{
		core: c, inline: &r.inline, validator: &r.validator, admitted: &r.admitted,
		dispatcher: &r.dispatcher, publishedStatus: &r.publishedStatus,
	}
	r.validator = validator{core: c}
	r.admitted = admittedRequests{core: c}
	r.dispatcher = dispatcher{
		standing: &r.standing, held: &r.held,
		core: c, validator: &r.validator, admitted: &r.admitted, waiting: &r.waiting,
		executor: &r.executor, rejecter: &r.rejecter, addresses: &r.addresses, outbox: &r.outbox,
		removalDetector: &r.removalDetector, yielding: &r.yielding, localReads: &r.localReads,
		pages: &r.pages, catchUp: &r.catchUp,
	}
	r.pages = pages{core: c, feed: &r.feed}
	r.localReads = localReads{core: c, catchUp: &r.catchUp, feed: &r.feed, standing: &r.standing}
	r.waiting = waitingRequests{core: c, removalDetector: &r.removalDetector}
	r.executor = executor{
		core: c, step: r.step, admitted: &r.admitted, waiting: &r.waiting, queries: &r.queries,
		snapshots: &r.snapshots, feed: &r.feed, rejecter: &r.rejecter, time: &r.time,
		diskRoom: &r.diskRoom,
	}
	r.yielding = yielding{core: c, executor: &r.executor, rejecter: &r.rejecter}
	r.queries = queries{core: c, retries: &r.waiting, rejecter: &r.rejecter}
	r.rejecter = rejecter{core: c, addresses: &r.addresses, founding: &r.founding}
	r.addresses = addressBook{core: c, moved: map[loggedAddress]string{}}
	r.outbox = outbox{core: c, addresses: &r.addresses}
	r.relay.outbox = &r.outbox
	r.orderSupport = orderSupport{core: c}
	r.children = children{core: c}
	r.feed = applierFeed{
		core: c, fail: r.fail, hub: &r.hub, history: &r.history, runner: process.NewDispatcher(),
		streams: &r.streams, work: apply.NewWork(), publishedStatus: &r.publishedStatus,
	}
	r.snapshots = ownSnapshots{
		core: c, step: r.step, publishedStatus: &r.publishedStatus, skips: &r.feed.skips,
		isAwaited: &r.feed.isSnapshotAwaited,
	}
	r.backups = backups{core: c, publishedStatus: &r.publishedStatus, streams: &r.streams}
	r.streams = backupStreams{core: c}
	r.diskRoom = diskRoom{core: c, step: r.step, outbox: &r.outbox, catchUp: &r.catchUp}
	r.diskRoom.refusal = diskRefusal{core: c, room: &r.diskRoom, outbox: &r.outbox}
	r.transfers = snapshotTransfers{
		core: c, step: r.step, children: &r.children, addresses: &r.addresses, outbox: &r.outbox,
		snapshots: &r.snapshots, diskRoom: &r.diskRoom,
	}
	r.founding = founding{core: c}
	r.catchUp = catchUp{core: c}
	r.fitness = fitness{
		core: c, step: r.step, catchUp: &r.catchUp, held: &r.held, feed: &r.feed,
		addresses: &r.addresses, ticks: &r.ticks,
	}
	r.fitness.probation.electionTicks = int64(r.cfg.Ticks(r.cfg.ElectionTimeout))
	r.history = history{core: c, time: &r.time, catchUp: &r.catchUp, timed: make(chan struct{})}
	r.faults = peerFaults{core: c}
	r.identity = identity{core: c}
	r.standing = standing{
		core: c, hub: &r.hub, feed: &r.feed, removalDetector: &r.removalDetector,
		comparisons: &r.comparisons,
	}
	r.removalDetector = removalDetector{
		core: c, addresses: &r.addresses, publishedStatus: &r.publishedStatus, ticks: &r.ticks,
		catchUp: &r.catchUp,
	}
	r.results = results{core: c, outbox: &r.outbox, comparisons: &r.comparisons}
	r.comparisons = comparisons{
		core: c, step: r.step, outbox: &r.outbox, feed: &r.feed, onSender: r.results.dropOutdated,
	}
	r.publishedStatus = publishedStatus{
		core: c, addresses: &r.addresses, feed: &r.feed, ticks: &r.ticks, history: &r.history,
		fitness: &r.fitness, transfers: &r.transfers,
	}
	r.reporter = statusReporter{
		core: c, publishedStatus: &r.publishedStatus, admitted: &r.admitted, hub: &r.hub,
		transportReports: &r.transportReports, catchUp: &r.catchUp, time: &r.time,
		comparisons: &r.comparisons, skips: &r.feed.skips, orderSupport: &r.orderSupport,
	}
	r.notices = notices{core: c}
}

// Receive handles a turn. A panic in it is the end of the member: if the actor were restarted with
// an empty memory, it could vote twice.
func (r *raftActor) Receive(ctx actor.Context) {
	hasReturned := false
	defer r.recoverPanic(&hasReturned)
	r.children.ctx = ctx
	switch m := ctx.Message().(type) {
	case *actor.Started:
		if r.failure == nil { // otherwise Proto.Actor has restarted a failed actor, which stops
			r.start(ctx)
		}
	case *mailbox.Batch:
		r.turn(m)
	case *actor.Restarting:
		r.fail(errRestartUnsafe)
	case *actor.Stopping:
		r.stop()
	case *actor.Stopped:
		r.close()
	}
	hasReturned = true
}
