package driver

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/diskspace"
	"example.com/raftactor/internal/engine/dispatch"
	"example.com/raftactor/internal/engine/divergence"
	"example.com/raftactor/internal/engine/health"
	"example.com/raftactor/internal/engine/health/membership"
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

	requests *dispatch.Dispatcher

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
	catchUp    *catchup.Tracker
	history    *commandtime.History
	divergence *divergence.Detector

	// Reports.
	membership *membership.Tracker
	health     *health.Monitor
	notices    notices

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
	c.Step, c.Fail, c.PublishStatus = r.step, r.fail, r.publishStatus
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
	r.membership = membership.New(c, membership.Services{
		Ticks: &r.ticks, Addresses: r.addresses, CatchUp: r.catchUp, Feed: r.feed, Hub: &r.hub,
		Divergence: r.divergence,
	})
	r.health = health.New(c, health.Sources{
		Ticks: &r.ticks, Addresses: r.addresses, Syncs: r.syncs, CatchUp: r.catchUp, Time: r.time,
		TransportReports: &r.transportReports, OrderSupport: &r.orderSupport,
		Feed: r.feed, Hub: &r.hub, Divergence: r.divergence, Snapshots: r.snapshots,
		Pending: func() (requests, bytes int64) { return r.requests.Pending() },
	})
	r.requests = dispatch.New(c, dispatch.Services{
		Addresses: r.addresses, Outbox: r.outbox, Syncs: r.syncs, CatchUp: r.catchUp, Time: r.time,
		Feed: r.feed, Hub: &r.hub, DiskSpace: r.diskSpace, Snapshots: r.snapshots,
		Membership: r.membership, Health: r.health,
	})
	r.orderSupport = peers.OrderSupport{Member: c}
	r.meter = meter{Member: c}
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
