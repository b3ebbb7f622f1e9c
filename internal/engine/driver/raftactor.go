package driver

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/diskspace"
	"example.com/raftactor/internal/engine/divergence"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/registry"
	"example.com/raftactor/internal/engine/shared/applyfeed"
	"example.com/raftactor/internal/engine/shared/catchup"
	"example.com/raftactor/internal/engine/shared/commandtime"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/internal/engine/snapshots"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/internal/engine/ticker"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

// raftActor drives one node. It passes messages and actions to its parts, which own the state.
//
// It never waits for the disk, the network or the machine, except for CheckCommand. They report
// with messages.
type raftActor struct {
	core.Member
	// newMachine is called by the applier.
	newMachine func() machine.Machine
	ticks      ticker.Counter
	time       *commandtime.Clock
	meter      meter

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
	addresses        *peers.AddressBook
	outbox           *peers.Outbox
	transportReports peers.TransportReports
	syncs            *peers.Syncs
	orderSupport     peers.OrderSupport

	// The machine and its snapshots.
	feed      *applyfeed.Feed
	hub       subscribe.Hub
	snapshots *snapshots.Manager
	diskSpace *diskspace.Tracker

	// The member's place in its group.
	founding        founding
	catchUp         *catchup.Tracker
	fitness         fitness
	history         *commandtime.History
	faults          peerFaults
	identity        identity
	standing        standing
	removalDetector removalDetector
	divergence      *divergence.Detector

	// Reports.
	publishedStatus publishedStatus
	reporter        statusReporter
	notices         notices

	// entry lists the member in its actor system. It is nil before the start.
	entry *registry.Member
	// isHubCurrent is true when the hub needs no further report of the catch-up.
	isHubCurrent bool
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
func (r *raftActor) wire(spawnedAt time.Time) {
	c := &r.Member
	c.Step, c.Fail, c.PublishStatus = r.step, r.fail, r.publishedStatus.update
	r.addresses = peers.NewAddressBook(c)
	r.outbox = peers.NewOutbox(c, r.addresses)
	r.syncs = peers.NewSyncs(c, r.outbox)
	r.catchUp = catchup.New(c)
	r.time = commandtime.NewClock(c, spawnedAt)
	r.history = commandtime.NewHistory(c, r.time, r.catchUp)
	r.feed = applyfeed.New(c, &r.hub, r.syncs)
	r.diskSpace = diskspace.New(c, r.outbox, r.catchUp)
	r.divergence = divergence.New(c, r.outbox, r.feed)
	r.snapshots = snapshots.New(c, r.addresses, r.outbox, r.feed, r.diskSpace)
	r.inline = inlineRequests{Member: c, hub: &r.hub, snapshots: r.snapshots, reporter: &r.reporter}
	r.intake = intake{
		Member: c, inline: &r.inline, validator: &r.validator, admitted: &r.admitted,
		dispatcher: &r.dispatcher, publishedStatus: &r.publishedStatus,
	}
	r.validator = validator{Member: c}
	r.admitted = admittedRequests{Member: c}
	r.dispatcher = dispatcher{
		standing: &r.standing, syncs: r.syncs,
		Member: c, validator: &r.validator, admitted: &r.admitted, waiting: &r.waiting,
		executor: &r.executor, rejecter: &r.rejecter, addresses: r.addresses, outbox: r.outbox,
		removalDetector: &r.removalDetector, yielding: &r.yielding, localReads: &r.localReads,
		pages: &r.pages, catchUp: r.catchUp,
	}
	r.pages = pages{Member: c, feed: r.feed}
	r.localReads = localReads{Member: c, catchUp: r.catchUp, feed: r.feed, standing: &r.standing}
	r.waiting = waitingRequests{Member: c, removalDetector: &r.removalDetector}
	r.executor = executor{
		Member: c, admitted: &r.admitted, waiting: &r.waiting, queries: &r.queries,
		snapshots: r.snapshots, feed: r.feed, rejecter: &r.rejecter, time: r.time,
		diskSpace: r.diskSpace,
	}
	r.yielding = yielding{Member: c, executor: &r.executor, rejecter: &r.rejecter}
	r.queries = queries{Member: c, retries: &r.waiting, rejecter: &r.rejecter}
	r.rejecter = rejecter{Member: c, addresses: r.addresses, founding: &r.founding}
	r.orderSupport = peers.OrderSupport{Member: c}
	r.meter = meter{Member: c}
	r.founding = founding{Member: c}
	r.fitness = fitness{
		Member: c, catchUp: r.catchUp, syncs: r.syncs, feed: r.feed,
		addresses: r.addresses, ticks: &r.ticks,
	}
	r.fitness.probation.electionTicks = r.ElectionTicks()
	r.faults = peerFaults{Member: c}
	r.identity = identity{Member: c}
	r.standing = standing{
		Member: c, hub: &r.hub, feed: r.feed, removalDetector: &r.removalDetector,
		divergence: r.divergence,
	}
	r.removalDetector = removalDetector{
		Member: c, addresses: r.addresses, publishedStatus: &r.publishedStatus, ticks: &r.ticks,
		catchUp: r.catchUp,
	}
	r.publishedStatus = publishedStatus{
		Member: c, addresses: r.addresses, feed: r.feed, ticks: &r.ticks, history: r.history,
		fitness: &r.fitness, snapshots: r.snapshots,
	}
	r.reporter = statusReporter{
		Member: c, publishedStatus: &r.publishedStatus, admitted: &r.admitted, hub: &r.hub,
		transportReports: &r.transportReports, catchUp: r.catchUp, time: r.time,
		divergence: r.divergence, feed: r.feed, orderSupport: &r.orderSupport,
	}
	r.notices = notices{Member: c}
}

// Receive handles a turn. A panic in it is the end of the member: if the actor were restarted with
// an empty memory, it could vote twice.
func (r *raftActor) Receive(ctx actor.Context) {
	hasReturned := false
	defer r.recoverPanic(&hasReturned)
	r.Context = ctx
	switch m := ctx.Message().(type) {
	case *actor.Started:
		if r.Failure == nil { // otherwise Proto.Actor has restarted a failed actor, which stops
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
