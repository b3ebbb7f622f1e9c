package dispatch

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/belonging"
	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/commandtime"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/diskspace"
	"example.com/raftactor/actor/internal/health"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/snapshots"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// A Dispatcher owns the requests of one member, from their admission to their reply.
type Dispatcher struct {
	member     *core.Member
	addresses  *peers.AddressBook
	outbox     *peers.Outbox
	syncs      *peers.Syncs
	catchUp    *catchup.Tracker
	applyQueue *applyqueue.Queue
	belonging  *belonging.Tracker
	health     *health.Monitor

	// These fields are the stages of a request, in the order in which it may pass through them.
	inline     inlineRequests
	admitted   admittedRequests
	waiting    waitingRequests
	localReads localReads
	handover   handoverGate
	pages      pages
	executor   executor
	queries    queries
	rejecter   rejecter

	// unprocessed lists the requests of this turn that are not handled yet.
	unprocessed []any
	// isClosing is true when the member accepts no further commands (closing.go).
	isClosing bool
	// hasPlainForwards is true once a follower has forwarded a command without a session.
	hasPlainForwards bool
	// burstTerm is the last term whose leader has announced that it takes whole bursts (burst.go).
	burstTerm node.Term

	// The remaining fields belong to collect.go.

	// isSoleWriter is true if the member leads, and no other member writes to its store.
	isSoleWriter bool
	// isCollecting is true if new commands are held back to form a larger batch.
	isCollecting bool
	batcher      batcher
	// timer wakes the raft actor at deadline, when the next batch must stop waiting for commands. A
	// zero deadline means that the timer is stopped.
	timer    *time.Timer
	deadline time.Duration
}

// Services are the parts of a raft actor that a Dispatcher uses.
type Services struct {
	Addresses  *peers.AddressBook
	Outbox     *peers.Outbox
	Syncs      *peers.Syncs
	CatchUp    *catchup.Tracker
	Time       *commandtime.Clock
	ApplyQueue *applyqueue.Queue
	Hub        *subscribe.Hub
	DiskSpace  *diskspace.Tracker
	Snapshots  *snapshots.Manager
	Belonging  *belonging.Tracker
	Health     *health.Monitor
}

// New returns the dispatcher of a member.
func New(m *core.Member, s Services) *Dispatcher {
	d := &Dispatcher{
		member: m, addresses: s.Addresses, outbox: s.Outbox, syncs: s.Syncs, catchUp: s.CatchUp,
		applyQueue: s.ApplyQueue, belonging: s.Belonging, health: s.Health,
	}
	d.inline = inlineRequests{Member: m, hub: s.Hub, snapshots: s.Snapshots, health: s.Health}
	d.admitted = admittedRequests{Member: m}
	d.waiting = waitingRequests{Member: m, belonging: s.Belonging}
	d.localReads = localReads{
		Member: m, catchUp: s.CatchUp, applyQueue: s.ApplyQueue, belonging: s.Belonging,
	}
	d.handover = handoverGate{Member: m, executor: &d.executor, rejecter: &d.rejecter}
	d.pages = pages{Member: m, applyQueue: s.ApplyQueue}
	d.executor = executor{
		Member: m, snapshots: s.Snapshots, applyQueue: s.ApplyQueue, time: s.Time,
		diskSpace: s.DiskSpace, admitted: &d.admitted, waiting: &d.waiting, queries: &d.queries,
		rejecter: &d.rejecter, burstProbe: persystem.EdgesOf(m.System).Bursts,
	}
	d.queries = queries{Member: m, retries: &d.waiting, rejecter: &d.rejecter}
	d.rejecter = rejecter{Member: m, addresses: s.Addresses, belonging: s.Belonging}
	return d
}

// HandleInline answers a request that can bypass the mailbox, such as GetStatus, and reports
// whether it has handled the message. It runs on the sender's goroutine.
func (d *Dispatcher) HandleInline(message any, sender *actor.PID) bool {
	return d.inline.handle(message, sender)
}

// BeginTurn stores the requests that the raft actor has taken from its mailbox, so that they get a
// reply even if the actor panics before Dispatch.
func (d *Dispatcher) BeginTurn(requests []any) { d.unprocessed = requests }

// Dispatch handles the waiting requests, and then the requests of this turn. The node gets all
// their commands in one Propose event, and all their reads in one ReadIndex event.
func (d *Dispatcher) Dispatch() {
	d.beginCollecting()
	d.dispatchWaiting()
	d.handleUnprocessed()
	d.releaseCollected()
	d.executor.submitProposals()
	d.endCollecting()
	d.handover.update()
	if len(d.queries.pending) > 0 || d.catchUp.BeginReadIndex() {
		d.member.Step(&node.ReadIndex{ID: d.queries.takeBatch(d.member.Clock)})
	}
}

// AbortTurn rejects the remaining requests of a turn in which the member has failed.
func (d *Dispatcher) AbortTurn() { d.handleUnprocessed() }

// OnAction handles an action of the node that concerns requests.
func (d *Dispatcher) OnAction(a node.Action) {
	switch a := a.(type) {
	case *node.Accepted:
		d.executor.onAccepted(a)
	case *node.Rejected:
		d.executor.onRejected(a)
	case *node.ReadReady:
		d.catchUp.OnReadIndex(a.Index)
		d.executor.onReadReady(a)
	case *node.ReadFailed:
		d.catchUp.OnReadFailed()
		d.queries.readFailed(a)
	case *node.TransferEnded:
		d.executor.transferEnded(a)
		d.handover.onTransferEnded(a)
	case *node.LeaderChanged:
		if a.Leader != node.None {
			d.waiting.onLeaderChanged()
		}
	}
}

// OnReturned handles a forwarded request that the leader has declined. It keeps the request for a
// retry, or passes the rejection on to the sender.
func (d *Dispatcher) OnReturned(m *request.Returned) {
	d.waiting.holdOrReject(m.Request, m.Rejected)
}

// OnEvictionDue records that the session table exceeds its limit. If this member leads, it then
// appends an entry that evicts the oldest sessions.
func (d *Dispatcher) OnEvictionDue(m *apply.EvictionDue) { d.executor.evictions.due = m }

// OnPeerStopped handles the requests that were forwarded to a member that has stopped gracefully.
// It rejects the idempotent requests, and limits how long the others wait for a reply.
func (d *Dispatcher) OnPeerStopped(peer node.ID) { d.admitted.onPeerStopped(peer) }

// OnPeerUnreachable rejects the requests that were forwarded over a connection that is now lost.
func (d *Dispatcher) OnPeerUnreachable(peer node.ID) { d.admitted.failForwarded(peer) }

// AwaitsDisk reports whether a request may be waiting for a disk sync to complete. Examples are the
// commands of the next batch, and a membership change that waits for its quorum check.
func (d *Dispatcher) AwaitsDisk() bool {
	return !d.waiting.isEmpty() || d.admitted.usage[request.Administration].Requests.Load() > 0
}

// Pending returns the number and the total size of the unanswered requests. Proposals and reads are
// counted separately, and each result is the larger of the two counts. Pending is safe for
// concurrent use.
func (d *Dispatcher) Pending() (requests, bytes int64) { return d.admitted.pending() }
