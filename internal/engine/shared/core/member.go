package core

import (
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Member is what all parts of a member share. The raft actor sets the fields. Its mailbox's goroutine
// owns them and the parts, except where a comment says otherwise.
type Member struct {
	Config  config.Config
	System  *actor.ActorSystem
	Self    *actor.PID
	Mailbox *mailbox.Mailbox
	Context actor.Context
	Storage node.Storage
	Keeper  keeper.Keeper // or nil
	// Disk and transport are the optional abilities of storage and of cfg.Transport. They are
	// constant, so any goroutine reads them.
	Disk      hooks.Storage
	Transport hooks.Transport
	// Link is set at the start. OwnLink has its optional abilities, or is nil.
	Link    node.Link
	OwnLink hooks.Link
	// Machine is nil until the applier has created it. Use only what is safe for concurrent use.
	Machine *hooks.Machine
	// Node is only for reading. Events go through Step.
	Node *node.Node
	// Step passes an event to the node, performs the resulting actions, and returns them. They are
	// valid until the next step. Performing an action may call back into the caller's package.
	Step func(node.Event) []node.Action
	// PublishStatus updates the status at once. Call it before a reply that the status must reflect.
	PublishStatus func()
	// Fail ends the member with an error.
	Fail func(error)
	// Clock counts the handled ticks.
	Clock int64
	// ActiveClock omits the ticks during which the process was suspended or short of CPU.
	ActiveClock int64
	Random      *rand.Rand
	// Failure is the reason why the member has failed, or nil.
	Failure    error
	IsStopping bool
	// IsOutvoted: a majority of the voters has another state (outvoted.go). Any goroutine reads it.
	IsOutvoted atomic.Bool
	// HasOwnCodec is the machine's HasOwnCodec, for the status. Any goroutine reads it.
	HasOwnCodec atomic.Bool
	// IsHalted: the member has failed or begun to stop. The applier reads it.
	IsHalted atomic.Bool

	// Events and logger outlive the raft actor, because they report how it ended.
	Events *async.Queue[any]
	Logger *async.Logger
	// RecentLogs keeps the latest log records for the status.
	RecentLogs *stats.LogRecorder
	Stats      stats.Member
	Problems   Problems
}

// Ticks converts a duration to ticks of the member's clock.
func (m *Member) Ticks(d time.Duration) int64 { return int64(m.Config.Ticks(d)) }

// ElectionTicks returns the election timeout in ticks.
func (m *Member) ElectionTicks() int64 { return m.Ticks(m.Config.ElectionTimeout) }

// Publish sends an event to the application's event stream, and to the keeper.
func (m *Member) Publish(event any) {
	m.Events.Post(event)
	m.NotifyKeeper(event)
}

// NotifyKeeper passes an event to the keeper only.
func (m *Member) NotifyKeeper(event any) {
	if m.Keeper != nil {
		m.Keeper.OnEvent(event)
	}
}

// IsStopped reports whether the member has failed or is stopping.
func (m *Member) IsStopped() bool { return m.Failure != nil || m.IsStopping }

// RejectSender sends a rejection that belongs to no admitted request.
func (m *Member) RejectSender(sender *actor.PID, rejected *raftpb.Rejected) {
	m.Stats.RecordRejected(rejected.Code)
	async.Send(m.System, sender, rejected)
}

// IsIn reports whether a configuration has this incarnation of the member.
func (m *Member) IsIn(members node.Configuration) bool {
	own, ok := members.Member(m.Config.ID)
	return ok && (own.Incarnation == 0 || own.Incarnation == m.Node.Status().Incarnation)
}

// IsDiskFull reports whether a member refuses commands for lack of room. It is safe for concurrent
// use, and waits for nothing.
func (m *Member) IsDiskFull() bool { return m.Disk.Shared != nil && m.Disk.Shared.IsFull() }

// SendDeadLetter publishes a message for this member as a dead letter.
func (m *Member) SendDeadLetter(message any) {
	async.SendDeadLetter(m.System, m.Self, message)
}

// Wake gives the raft actor a turn. It is safe for concurrent use.
func (m *Member) Wake() { m.Mailbox.PostUserMessage(Wakeup{}) }

// Wakeup is the message that Wake sends. Its only effect is to cause a turn.
type Wakeup struct{}

// IgnoreDeadLetterLogging keeps a late message out of Proto.Actor's log.
func (Wakeup) IgnoreDeadLetterLogging() {}
