package core

import (
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/workers"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Member contains the state that all components of one raft actor share.
//
// The raft actor's goroutine owns the fields and the components, unless a comment allows concurrent
// use. Other goroutines may also read the fields that never change after the start, such as Config.
type Member struct {
	// Config is the member's configuration, with the defaults filled in.
	Config config.Config
	// Keeper manages the member's lifecycle from outside the raft actor. Package internal/member
	// implements it for the members that the library spawns, for example in raftactor.Open. The
	// keeper adds the member to its group, has it promoted to a voter, and drains it before a stop.
	// The raft actor reports its events to the keeper, and consults it, for example about messages
	// from an unknown group. Keeper is nil if the application has called raft.Spawn itself.
	Keeper keeper.Keeper

	// The Raft node, and the three functions through which components call the loop.

	// Node is the state of the Raft protocol. Components only read it, and pass events to Step.
	Node *node.Node
	// Step passes an event to the node, performs the resulting actions, and returns them. The
	// actions are valid until the next step. Performing an action may call back into the caller's
	// package.
	Step func(node.Event) []node.Action
	// PublishStatus updates the member's status now, instead of at the end of the turn. Call it
	// before sending a reply whose effect the status must already show.
	PublishStatus func()
	// Fail stops the member, and reports the error to the application.
	Fail func(error)

	// The raft actor's handles in Proto.Actor.

	System  *actor.ActorSystem
	Self    *actor.PID
	Mailbox *mailbox.Mailbox
	Context actor.Context // the context of the current call of Receive
	// Workers runs the raft actor and the applier. It is nil if they have goroutines of their own.
	Workers *workers.Pool

	// The disk and the network.

	// Storage contains the member's log and snapshots.
	Storage node.Storage
	// StorageHooks contains the optional features of Storage. Any goroutine may read it.
	StorageHooks hooks.Storage
	// TransportHooks contains the optional features of Config.Transport. Any goroutine may read it.
	TransportHooks hooks.Transport
	// Link sends messages to the peers. It is nil until the member has registered with the
	// transport.
	Link node.Link
	// LinkHooks offers the additional methods of the library's own link (package remote). It is nil
	// if Link lacks these methods.
	LinkHooks hooks.Link
	// CarriesBursts is true if Link can carry a burst of commands as one forwarded request.
	CarriesBursts bool

	// The state machine.

	// Machine is nil until the applier, the child actor that runs the state machine, has created
	// the state machine. Call only the methods that are safe for concurrent use.
	Machine *hooks.Machine
	// MachineNotes points to Machine.Notes for the status, or is nil. Any goroutine may read it.
	MachineNotes atomic.Pointer[func() []string]
	// IsOutvoted is true while a majority of the voters agrees on a state that differs from this
	// member's state. Package divergence sets it, and any goroutine may read it.
	IsOutvoted atomic.Bool

	// Time and randomness.

	// Clock is the number of ticks that the member has handled since its start.
	Clock int64
	// ActiveClock is like Clock, but omits the ticks in which the member could not run: the process
	// was suspended or short of CPU, or the raft actor was overdue.
	ActiveClock int64
	// Random is seeded with Config.Seed, so that tests are repeatable.
	Random *rand.Rand

	// Failure and shutdown.

	// Failure is the reason why the member has failed, or nil.
	Failure error
	// IsStopping is true once the raft actor has handled Proto.Actor's Stopping message.
	IsStopping bool
	// IsHalted is true once the member has failed or begun to stop. Other goroutines read it
	// instead of calling IsStopped.
	IsHalted atomic.Bool

	// Reporting to the application and its operators.

	// Events queues events for the actor system's event stream. Events and Logger outlive the raft
	// actor, because they report how the actor ended.
	Events *async.Queue[any]
	// Logger queues log records, so that a slow log handler does not block the member.
	Logger *async.Logger
	// RecentLogs keeps the latest log records for the status.
	RecentLogs *stats.LogRecorder
	// Stats contains the counters for the status and the metrics.
	Stats stats.Member
	// Problems lists the problems that components have reported for the status.
	Problems Problems
}

// Ticks converts a duration to ticks of the member's clock.
func (m *Member) Ticks(d time.Duration) int64 { return int64(m.Config.Ticks(d)) }

// ElectionTicks returns the election timeout in ticks.
func (m *Member) ElectionTicks() int64 { return m.Ticks(m.Config.ElectionTimeout) }

// Publish sends an event to the application's event stream, and to [Member.Keeper].
func (m *Member) Publish(event any) {
	m.Events.Post(event)
	m.NotifyKeeper(event)
}

// NotifyKeeper passes an event to [Member.Keeper], if it is set. The event stream does not receive
// the event.
func (m *Member) NotifyKeeper(event any) {
	if m.Keeper != nil {
		m.Keeper.OnEvent(event)
	}
}

// IsStopped reports whether the member has failed or is stopping.
func (m *Member) IsStopped() bool { return m.Failure != nil || m.IsStopping }

// RejectSender sends a rejection directly to sender, and counts it in the statistics. Use it for a
// message that the member does not track as a pending request.
func (m *Member) RejectSender(sender *actor.PID, rejected *raftpb.Rejected) {
	m.Stats.RecordRejected(rejected.Code)
	delivery.Send(m.System, sender, rejected)
}

// IsIn reports whether a configuration lists this member. If the configuration records an
// incarnation (the generation of the member's storage), the incarnation must match, too.
func (m *Member) IsIn(members node.Configuration) bool {
	own, ok := members.Member(m.Config.ID)
	return ok && (own.Incarnation == 0 || own.Incarnation == m.Node.Status().Incarnation)
}

// IsDiskFull reports whether the member rejects commands for lack of disk space. It is safe for
// concurrent use, and does not block.
func (m *Member) IsDiskFull() bool {
	return m.StorageHooks.Shared != nil && m.StorageHooks.Shared.IsFull()
}

// SendDeadLetter publishes a message for this member as a dead letter.
func (m *Member) SendDeadLetter(message any) {
	delivery.SendDeadLetter(m.System, m.Self, message)
}

// Wake makes the raft actor run its loop, even if no other message arrives. It is safe for
// concurrent use.
func (m *Member) Wake() { m.Mailbox.PostUserMessage(Wakeup{}) }

// Wakeup is the message that Wake sends. Its only effect is that the raft actor runs its loop.
type Wakeup struct{}

// IgnoreDeadLetterLogging keeps Proto.Actor from logging a Wakeup that arrives after the actor has
// stopped.
func (Wakeup) IgnoreDeadLetterLogging() {}
