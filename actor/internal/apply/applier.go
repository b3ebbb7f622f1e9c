package apply

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/logread"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/childactor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/jump"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
)

// Config contains what an applier needs from its member.
type Config struct {
	Group string
	// NewMachine creates the state machine when the applier starts.
	NewMachine func() machine.Machine
	// CreateSnapshot returns the destination of a snapshot.
	CreateSnapshot func(node.SnapshotMeta) (Destination, error)
	Storage        node.Storage
	System         *actor.ActorSystem
	Member         *actor.PID // the raft actor
	Stats          *stats.Member
	Logger         *async.Logger
	// RestoreIndex is the index of the newest snapshot that the state machine must restore. Written by
	// the raft actor.
	RestoreIndex *atomic.Uint64
	// Hub sends the applied commands to subscribers.
	Hub *subscribe.Hub
	// UnappliedBytesMax limits the size of the entries that wait for the state machine.
	UnappliedBytesMax int
	// ChecksumEntries is the number of entries between two checksums of the results.
	ChecksumEntries node.Index
	// Skip lists the indices of the commands that are not passed to the state machine.
	Skip []node.Index
	// Past is the latest run of the member whose end was recorded.
	Past PastRun
	// End receives the description of this run when the applier stops.
	End *atomic.Pointer[RunEnd]
	// IsLeader reports whether the member leads. Written by the raft actor.
	IsLeader *atomic.Bool
	// IsHalted reports whether the member has failed or begun to stop. Written by the raft actor.
	IsHalted *atomic.Bool
	// IsOutvoted reports whether the member's state differs from the state of a majority. Written by
	// the raft actor.
	IsOutvoted *atomic.Bool
	// IsSnapshotAwaited reports whether a request waits for a snapshot. Written by the raft actor.
	IsSnapshotAwaited *atomic.Bool
	// FinishedCount counts the [Work.Steps] that the applier has done.
	FinishedCount *atomic.Uint64
	// LastIndex is the last index of the log at the member's start.
	LastIndex node.Index
	// Jump is the last jump before the member's start.
	Jump jump.Record
	// History is passed to a state machine that implements [hooks.HistoryReader].
	History hooks.History
	// OnApplied is nil outside of a simulation, which compares the result of each command.
	OnApplied func(c machine.Command, result []byte)
	// ChildProps returns the props of a child whose panic is reported to owner.
	ChildProps func(owner *actor.PID, producer actor.Producer) *actor.Props
}

// New returns an applier.
func New(cfg Config) actor.Actor {
	return &applier{
		Config: cfg, results: blockChecksum{entries: cfg.ChecksumEntries},
		sessions: &session.Table{Suppressed: session.SuppressedIndices{From: 1}},
	}
}

// The applier owns the user's state machine. It applies commands, replies to their requests,
// answers queries, and captures snapshots, in the order of its work.
type applier struct {
	Config
	machine *hooks.Machine
	ctx     actor.Context

	// applied is the last applied index, and term is its term.
	applied node.Index
	term    node.Term
	// lastCommand is at least the index of the last command that the state machine has applied.
	lastCommand node.Index
	// gap is the latest range of entries that contains no commands and ends at a snapshot. A
	// subscriber misses nothing if these entries are compacted.
	gap subscribe.Gap
	// storedIndex is the AppliedIndex of a durable state machine at its start. Until the applier
	// has reached that index, the state machine is ahead of the applier.
	storedIndex node.Index
	// jump describes the snapshot that the applier has taken for a jump, or is zero.
	jump hooks.Bridge
	// versions lists the group's versions since the last restored snapshot. versionFrom is the
	// index from which all commands have the newest version.
	versions    subscribe.Versions
	versionFrom node.Index
	batch       batch
	hashes      stateHashes
	trials      trials
	// batchedLeft is the number of queries in the current work item, if that is a batch, that have not
	// been added to FinishedCount yet.
	batchedLeft int
	// failures lists the commands at which the state machine has failed. It is a copy of the
	// records in machine.Failures.
	failures []hooks.Failure
	// skipQuestions lists the indices for which the raft actor has asked whether the command was
	// skipped (a Compare with SubjectSkipped). Each is answered once it is applied.
	skipQuestions []node.Index
	// unreportedBytes is the size of the entries since the last Progressed.
	unreportedBytes int

	sessions *session.Table
	// results is the checksum of the current block of the log.
	results blockChecksum
	// resultsTotal adds up checksum for the results since the start, or since the last restore.
	// marks has its values at the log's snapshot, and at a newer one.
	checksum     hooks.ResultChecksum
	resultsTotal uint64
	marks        []ResultSum
	// compareAt is the index at which resultsTotal must match Past.Results, or zero.
	compareAt node.Index
	// awaited are the writes whose entries are not applied yet, in the order in which they were
	// accepted. queries are the reads that wait for an index that is not applied yet.
	awaited, queries []*request.Request
	slow             slowQueries
	headStart        headStart
	// isSkipping is true after the applier has skipped an outdated snapshot. It then applies and
	// answers nothing until it has restored the newest snapshot.
	isSkipping bool
	// isStopping ends the writing of snapshots. The snapshot writers read it.
	isStopping atomic.Bool
	// hasFailed is true once the state machine has failed, so that its state is invalid.
	hasFailed bool
}

// Receive handles work.
func (a *applier) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.ctx = ctx
		a.check(a.start())
	case *Work:
		for _, item := range m.Items {
			if a.hasFailed {
				return
			}
			a.batchedLeft = batchedIn(item)
			a.check(a.process(ctx, item))
			a.FinishedCount.Add(uint64(1 + a.batchedLeft))
			a.batchedLeft = 0
		}
		clear(m.Items)
		clear(m.applyRuns)
		m.Items, m.applyRuns, m.early, m.batched = m.Items[:0], m.applyRuns[:0], 0, 0
		applierWorks.Put(m)
	case applyCollected:
		if a.batch.isScheduled = false; !a.hasFailed {
			a.check(a.applyCollected())
		}
	case *actor.Terminated: // a hash may have waited for this child to finish
		if !a.hasFailed && !a.isStopping.Load() {
			a.hashIfWanted()
		}
	case *actor.Stopping:
		a.isStopping.Store(true)
		a.trials.abandon()
		a.slow.stop()
		a.End.Store(a.runEnd())
	}
	a.Stats.Sessions.Store(int64(a.sessions.Len()))
}

// errStopped ends the applying of commands after the member has stopped. The member has already
// rejected their requests.
var errStopped = errors.New("raft: the member has stopped")

// check fails the member after an error.
func (a *applier) check(err error) {
	if err == nil {
		return
	}
	a.hasFailed = true
	if err != errStopped {
		childactor.Fail(a.ctx, a.Member, err)
	}
}

// start creates the state machine.
func (a *applier) start() error {
	if entries := persystem.EdgesOf(a.System).ChecksumEntries; entries != 0 {
		a.results.entries = node.Index(entries)
	}
	if err := a.setMachine(a.newMachine()); err != nil {
		return err
	}
	if err := a.machine.CheckWrapper(); err != nil {
		return err
	}
	hooks.Warn(a.Logger.Warn, a.machine.Losses())
	a.loadFailures()
	a.startComparison()
	return a.checkStoredIndex()
}

// checkStoredIndex returns an error if a durable state machine has commands that the log lacks.
func (a *applier) checkStoredIndex() error {
	end := a.LastIndex
	if a.Jump.Skips(a.storedIndex) {
		end = min(end, a.Jump.From)
	}
	if a.storedIndex <= end {
		return nil
	}
	return fmt.Errorf("raft: the machine's AppliedIndex is %d, but the member's log ends at "+
		"%d: the log is new, or was emptied, restored or kept in memory, or the machine's "+
		"data belongs to another member; keep that data, which may be the only copy: start "+
		"with the matching log, or bootstrap a new group from the data with Options.Import; "+
		"if the group already has its state, move the machine's data aside, and the member "+
		"builds it again", a.storedIndex, end)
}

// setMachine installs a new state machine, and reports it to the member.
func (a *applier) setMachine(m *hooks.Machine) error {
	if m.Machine == nil {
		return errNoMachine
	}
	a.machine, a.batch.machine, a.hashes.machine = m, m.Batch, m.Hasher
	if m.Durable != nil {
		a.storedIndex = m.Durable.AppliedIndex()
	}
	a.sessions.DropsData = m.Durable != nil || m.Batch != nil
	if m.SetIsRecentGroup != nil {
		m.SetIsRecentGroup(a.History.IsRecentGroup)
	}
	if m.History != nil {
		m.History.SetHistory(a.History)
		if j := a.Jump; j.To != 0 && !j.IsRestore {
			m.History.SetBridge(hooks.Bridge{IdleFrom: j.IdleFrom, From: j.From, To: j.To})
		}
	}
	a.ctx.Send(a.Member, &Started{m})
	return nil
}

// isAhead reports whether a durable state machine has already applied commands after the applied
// index.
func (a *applier) isAhead() bool { return a.applied < a.storedIndex }

var errNoMachine = errors.New("raft: the newMachine function returned nil")

func (a *applier) process(ctx actor.Context, item any) error {
	switch item := item.(type) {
	case *Run:
		if a.isSkipping {
			return nil // the newest snapshot covers the entries
		}
		if a.batch.machine != nil {
			a.collect(item.Entries)
			return nil
		}
		return a.apply(item.Entries)
	case *request.Request:
		a.accept(item)
	case DropAnswered:
		a.awaited, a.queries = removeAnswered(a.awaited), removeAnswered(a.queries)
	case AbandonQueries:
		a.abandonQueries(item)
	case *logread.Request:
		logread.Read(ctx, a.Storage, a.Member, item)
	case *TakeSnapshot:
		if err := a.applyCollected(); err != nil {
			return err
		}
		a.headStart.give()
		return a.takeSnapshot(ctx, item)
	case TrySnapshot:
		a.trySnapshot()
	case *RestoreSnapshot:
		if err := a.applyCollected(); err != nil {
			return err
		}
		return a.restore(ctx, item)
	case *Compare:
		a.compare(item)
	case *subscribe.LogChunk:
		a.publish(item)
	default:
		return fmt.Errorf("raft: applier: unexpected work item %T", item)
	}
	return nil
}

// publish sends applied entries to the subscription hub, together with the indices of the commands
// that subscribers must not receive, such as duplicates.
func (a *applier) publish(m *subscribe.LogChunk) {
	known := &a.sessions.Suppressed
	if n := len(m.Entries); n > 0 {
		lo, hi := m.Entries[0].Index, m.Entries[n-1].Index+1
		if lo < known.From {
			m.Entries, m.First = nil, known.From
		} else {
			m.Suppressed, m.Versions = known.Between(lo, hi), a.versions
		}
	}
	m.Gap = a.gap
	a.Hub.Post(m)
}

// setApplied records the applied index.
func (a *applier) setApplied(index node.Index) {
	a.applied = index
	a.Hub.Applied.Store(uint64(index))
}
