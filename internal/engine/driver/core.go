package driver

import (
	"math/rand/v2"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/internal/engine/registry"
	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// core is what all parts of a member share. The raft actor sets the fields. Its mailbox's goroutine
// owns them and the parts, except where a comment says otherwise.
type core struct {
	cfg     config.Config
	system  *actor.ActorSystem
	self    *actor.PID
	mailbox *mailbox.Mailbox
	storage node.Storage
	keeper  keeper.Keeper // or nil
	// disk and transport are the optional abilities of storage and of cfg.Transport. They are
	// constant, so any goroutine reads them.
	disk      hooks.Storage
	transport hooks.Transport
	// link is set at the start. ownLink has its optional abilities, or is nil.
	link    node.Link
	ownLink hooks.Link
	// entry lists the member in its actor system. It is nil before the start.
	entry *registry.Member
	// machine is nil until the applier has created it. Use only what is safe for concurrent use.
	machine *hooks.Machine
	// node is for reading. A part that has events for it is handed the raft actor's step.
	node *node.Node
	// clock counts the handled ticks.
	clock  int64
	random *rand.Rand
	// failure is the reason why the member has failed, or nil.
	failure error
	stopped bool
	// isOutvoted: a majority of the voters has another state (outvoted.go). Any goroutine reads it.
	isOutvoted atomic.Bool
	// hasOwnCodec is the machine's HasOwnCodec, for the status. Any goroutine reads it.
	hasOwnCodec atomic.Bool
	// isHalted: the member has failed or begun to stop. The applier reads it.
	isHalted atomic.Bool

	// events and logger outlive the raft actor, because they report how it ended.
	events   *async.Queue[any]
	logger   *async.Logger
	stats    stats.Member
	problems reportedProblems
}

func (c *core) publish(event any) {
	c.events.Post(event)
	c.notify(event)
}

// notify passes an event to the keeper only.
func (c *core) notify(event any) {
	if c.keeper != nil {
		c.keeper.OnEvent(event)
	}
}

// isStopped reports whether the member has failed or is stopping.
func (c *core) isStopped() bool { return c.failure != nil || c.stopped }

// rejectSender sends a rejection that belongs to no admitted request.
func (c *core) rejectSender(sender *actor.PID, rejected *raftpb.Rejected) {
	c.stats.RecordRejected(rejected.Code)
	async.Send(c.system, sender, rejected)
}

// isIn reports whether a configuration has this incarnation of the member.
func (c *core) isIn(members node.Configuration) bool {
	m, ok := members.Member(c.cfg.ID)
	return ok && (m.Incarnation == 0 || m.Incarnation == c.node.Status().Incarnation)
}
