package member

import (
	"cmp"
	"context"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/registry"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/internal/host/tombstone"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
)

// A Member is a member in this process. Its Group sends the requests through its raft actor, and
// ends when the member fails or is closed. All methods are safe for concurrent use.
type Member struct {
	*group.Group
	system *actor.ActorSystem
	id     raft.ID
	pid    *actor.PID
	// addressed replaces a pid without an address, once the program has received it.
	addressed atomic.Pointer[actor.PID]
	host      *host.Host
	choice    *choice
	// storedFounders are those that the store had at the start.
	storedFounders []node.Member
	// status, wake and finishCommands are those of [keeper.Started].
	finishCommands atomic.Pointer[func(context.Context)]
	status         atomic.Pointer[func() *raft.Status]
	wake           atomic.Pointer[func()]
	// closeTimeout limits the time for which Close waits for the commands of other senders.
	closeTimeout time.Duration
	lifecycle
	// entry lists the member in its actor system.
	entry registry.Member
	// doubtsDeletion: the member has seen a tombstone that may be one of too few.
	doubtsDeletion atomic.Bool
	// isLeaving: Leave asks for the removal, or has got it. hasLeft: it has.
	isLeaving, hasLeft atomic.Bool
	admission          admission
	idFile             string // empty if the member has no directory, or has not joined
	// formerFiles is the directory in which a repair may have left the data of this member, which
	// has started without any, or empty.
	formerFiles string
	// mayBeNew: only the mark of a repair has kept this founder from founding its group.
	mayBeNew bool
	// awaited is nil unless this member has started as an empty founder with Config.Import.
	awaited *awaitedImport
	// tombstones are those of earlier members with this name. They do not change after the start.
	tombstones tombstone.List
	// process is the raft actor in this process.
	process    actor.Process
	leadership leadership
	reads      sharedReads
	belonging  belonging
	// heldAlarm is the problem of [Member.SetHeldAlarm], or nil.
	heldAlarm atomic.Pointer[raft.Problem]

	// shared is the member's process. The rest is for its balancer.
	shared    *process
	placement atomic.Pointer[placement]
	// refusedTerm is the last term whose leader has refused to give way, because an operator has
	// placed it, or because of its priority.
	refusedTerm    atomic.Uint64
	hasSteppedDown atomic.Bool
	// hasWarnedOfOlder keeps the attempts of a drain from repeating a log record.
	hasWarnedOfOlder atomic.Bool
	// doubtsProcess is that of the last [keeper.FitnessChanged].
	doubtsProcess atomic.Bool
}

// PID returns the raft actor. If that has started without an address, it gets the first one that
// its actor system has.
func (m *Member) PID() *actor.PID {
	if m.pid.Address != async.NoAddress {
		return m.pid
	}
	if address := async.Address(m.system); address != async.NoAddress && m.Running().Err() == nil {
		m.addressed.CompareAndSwap(nil, actor.NewPID(address, m.pid.Id))
	}
	return cmp.Or(m.addressed.Load(), m.pid)
}

// CanAskOthers reports whether the member's client turns to other members when this one fails it.
// The log has to name them, and their version must not be older.
func (m *Member) CanAskOthers() bool {
	s := m.ownStatus()
	return s.GetLastIndex() > 0 && s.GetVersion() <= s.GetGroupVersion()
}

// SetHeldAlarm reports why an alarm is held back, as a problem that keeps the operator from
// removing a skip. An empty text ends the problem.
func (m *Member) SetHeldAlarm(detail string) {
	if detail == "" {
		m.heldAlarm.Store(nil)
		return
	}
	detail = strings.ToValidUTF8(detail, "\uFFFD")
	m.heldAlarm.Store(&raft.Problem{Kind: raft.Problem_SKIPPING, Detail: detail})
}

// updateFitness makes the raft actor ask for [life.Reluctance], which an idle one would do late.
func (m *Member) updateFitness() {
	if wake := m.wake.Load(); wake != nil {
		(*wake)()
	}
}

// Logger returns a logger for the member that never blocks.
func (m *Member) Logger() hclog.Logger { return m.NewLogger().With("member", uint64(m.id)) }

// IdleGate returns the gate of the simulation in which the member runs, or nil.
func (m *Member) IdleGate() *idle.Gate { return persystem.IdleGate(m.system) }
