package raft

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/apply"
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

// raftActor is a member of a group. Its node decides what the member does, but has no clock, no
// disk and no network. The actor turns messages into the node's events, and performs the actions
// that the node returns. This file contains that loop, from top to bottom:
//
//	Receive -> turn -> step -> node.Step -> perform
//
// The actor never waits for the disk, the network or the state machine, except for CheckCommand.
// All three report back with messages.
type raftActor struct {
	// Member contains the node, the storage and the clock, which all parts below share.
	core.Member

	// Each subject is a package that owns its state, and uses only the subjects after it. The loop
	// calls a subject for a message, an action, a tick or the end of a turn.
	requests   *dispatch.Dispatcher // admits, forwards and batches requests
	health     *health.Monitor      // builds the status, and decides whether the member may lead
	membership *membership.Tracker  // notices when the member does not belong to its group
	snapshots  *snapshots.Manager   // takes, sends and receives snapshots
	divergence *divergence.Detector // compares results and states with the peers
	diskSpace  *diskspace.Tracker   // keeps commands from filling the disks

	// The way to the peers.
	addresses        *peers.AddressBook
	outbox           *peers.Outbox
	syncs            *peers.Syncs
	transportReports peers.TransportReports
	orderSupport     peers.OrderSupport

	// The way to the state machine and its subscribers.
	newMachine func() machine.Machine
	feed       *applyfeed.Feed
	catchUp    *catchup.Tracker
	hub        subscribe.Hub

	// The clocks.
	ticks   ticker.Counter
	time    *commandtime.Clock
	history *commandtime.History

	// Events, log records and metrics for the application.
	notices notices
	meter   meter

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

// turn handles all messages that have arrived since the last turn: first the reports of the disk
// and the applier, then the messages of peers, then ticks, and then requests.
//
// A sync and a message to each peer cost too much to spend them on a single proposal. All output
// therefore waits for endTurn, so that a turn costs one sync, one message for each peer, and one
// message for the applier. The higher the load, the more proposals share these costs.
func (r *raftActor) turn(b *mailbox.Batch) {
	r.requests.BeginTurn(b.Requests)
	r.Stats.StartTurn()
	if done, isDone := r.syncs.BeginTurn(); isDone {
		r.completeSync(done) // before the ticks, which would take the disk for slow
	}
	r.handleTicks(r.ticks.TakeIdle())
	for _, m := range b.Control {
		r.handleControl(actor.UnwrapEnvelopeMessage(m))
	}
	for _, m := range b.Peer {
		r.handlePeer(actor.UnwrapEnvelopeMessage(m))
	}
	r.handleTicks(r.ticks.Take())
	r.requests.Dispatch() // calls step once for all proposals, and once for all reads
	r.endTurn()
	r.ticks.WakeAfter(r.ticksUntilDue())
}

// step passes an event to the node and performs the actions. They are valid until the next step.
func (r *raftActor) step(event node.Event) []node.Action {
	if r.IsStopped() {
		return nil
	}
	actions, err := r.Node.Step(event)
	if err != nil {
		r.fail(err)
		return nil
	}
	r.perform(actions)
	return actions
}

// perform performs the actions of a step in order. Messages that follow a Sync are held until it is
// complete.
func (r *raftActor) perform(actions []node.Action) {
	afterSeq := uint64(0)
	for _, a := range actions {
		switch a := a.(type) {
		case *node.Send:
			m := node.Clone(a.Message)
			r.time.Stamp(m)
			r.orderSupport.Stamp(m)
			r.syncs.SendAfter(afterSeq, m)
		case *node.Sync:
			afterSeq = a.Seq
			r.syncs.Request(a.Seq)
		case *node.Apply:
			r.feed.Work().AddRun(a.Entries)
		case *node.Accepted, *node.ReadReady:
			r.requests.OnAction(a)
		case *node.ReadEntries:
			r.feed.ReadEntries(a)
		case *node.TakeSnapshot:
			first := r.Storage.Log().FirstIndex()
			r.feed.Work().Add(&apply.TakeSnapshot{Meta: a.Meta, First: first})
		case *node.SendSnapshot:
			r.snapshots.Send(a)
		// onChunk handles it; otherwise the peer sends the snapshot again
		case *node.AcceptSnapshot:
		case *node.RestoreSnapshot:
			r.feed.Restore(a.Meta)
		default:
			r.publishStatus()
			r.performNotification(a)
		}
	}
}

// performNotification performs the actions that report something.
func (r *raftActor) performNotification(a node.Action) {
	switch a := a.(type) {
	case *node.MembershipChanged:
		r.notices.logMembers(a)
		r.addresses.OnMembershipChanged()
		r.notices.publishMembers(a)
		r.membership.OnAction(a)
	case *node.LeaderChanged:
		r.requests.OnAction(a)
		r.time.Now() // for the status
		r.membership.OnAction(a)
		r.notices.leaderChanged(a)
	case *node.Rejected, *node.ReadFailed, *node.TransferEnded:
		r.requests.OnAction(a)
	case *node.ProtocolViolation, *node.IncarnationMismatch:
		r.membership.OnAction(a)
	case *node.StorageOutdated:
		r.catchUp.Restart()
		r.membership.OnAction(a)
	case *node.DiskStalled:
		r.notices.diskStalled(a)
	case *node.DiskRecovered:
		r.notices.diskRecovered(a)
	}
}
