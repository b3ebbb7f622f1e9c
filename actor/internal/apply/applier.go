package apply

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/logread"
	"example.com/raftactor/actor/internal/process"
	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/actor/internal/stats"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Config has what an applier needs of its member.
type Config struct {
	// NewMachine creates the machine when the applier starts.
	NewMachine func() machine.Machine
	Storage    node.Storage
	System     *actor.ActorSystem
	Member     *actor.PID // the raft actor
	Stats      *stats.Member
	Logger     *async.Logger
	// RestoreIndex is the index of the newest snapshot that the machine must restore. Written by
	// the raft actor.
	RestoreIndex *atomic.Uint64
	// Hub sends the applied commands to subscribers.
	Hub *subscribe.Hub
	// UnappliedBytesMax limits the size of the entries that wait for the machine.
	UnappliedBytesMax int
	// ChecksumEntries is the number of entries between two checksums of the results.
	ChecksumEntries node.Index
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

// The applier owns the user's machine. It applies commands, replies to their requests, answers
// queries, and captures snapshots, in the order of its work.
type applier struct {
	Config
	machine machine.Machine
	ctx     actor.Context

	// applied is the last applied index, and term is its term.
	applied node.Index
	term    node.Term
	// unreportedBytes is the size of the entries since the last Progressed.
	unreportedBytes int

	sessions *session.Table
	// results is the checksum of the current block of the log.
	results blockChecksum
	// awaited are the requests whose entries are not applied, in the order in which they were
	// accepted, and queries are those for an index that is not applied.
	awaited, queries []*request.Request
	// isSkipping: an older snapshot was skipped. The applier applies and answers nothing until it
	// has restored the newest.
	isSkipping bool
	// isStopping ends the writing of snapshots. The snapshot writers read it.
	isStopping atomic.Bool
	// hasFailed: the machine's state is invalid.
	hasFailed bool
}

// Receive handles work.
func (a *applier) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.ctx = ctx
		if a.machine = a.NewMachine(); a.machine == nil {
			a.hasFailed = true
			process.Fail(ctx, a.Member, errNoMachine)
			return
		}
		checker, _ := a.machine.(machine.CommandChecker)
		ctx.Send(a.Member, &Started{checker})
	case *Work:
		for _, item := range m.Items {
			if a.hasFailed {
				return
			}
			if err := a.process(ctx, item); err != nil {
				a.hasFailed = true
				process.Fail(ctx, a.Member, err)
			}
		}
		clear(m.Items)
		clear(m.applyRuns)
		m.Items, m.applyRuns = m.Items[:0], m.applyRuns[:0]
		applierWorks.Put(m)
	case *actor.Stopping:
		a.isStopping.Store(true)
	}
	a.Stats.Sessions.Store(int64(a.sessions.Len()))
}

var errNoMachine = errors.New("raft: the newMachine function returned nil")

func (a *applier) process(ctx actor.Context, item any) error {
	switch item := item.(type) {
	case *Run:
		if a.isSkipping {
			return nil // the newest snapshot covers the entries
		}
		return a.apply(item.Entries)
	case *request.Request:
		a.accept(item)
	case DropAnswered:
		a.awaited, a.queries = removeAnswered(a.awaited), removeAnswered(a.queries)
	case *logread.Request:
		logread.Read(ctx, a.Storage, a.Member, item)
	case *TakeSnapshot:
		return a.takeSnapshot(ctx, item)
	case *RestoreSnapshot:
		return a.restore(ctx, item.Meta)
	case *subscribe.LogChunk:
		a.publish(item)
	default:
		return fmt.Errorf("raft: applier: unexpected work item %T", item)
	}
	return nil
}

func (a *applier) apply(entries []node.Entry) error {
	for i := range entries {
		e := &entries[i]
		if e.Index != a.applied+1 {
			return fmt.Errorf("raft: applying index %d after %d", e.Index, a.applied)
		}
		if e.Term > a.term { // terms never decrease, so entries of earlier terms cannot follow
			a.term = e.Term
			superseded := reject.New(raftpb.Code_SUPERSEDED, raftpb.Outcome_NOT_APPLIED,
				"another entry was committed in place of the command")
			a.resolve(request.Reply{Rejected: superseded}, func(c *request.Request) bool {
				return c.Term < e.Term
			})
		}
		r := request.Reply{Index: e.Index, Term: e.Term}
		if e.Kind == node.EntryCommand {
			if err := a.applyCommand(e, &r); err != nil {
				return err
			}
		}
		if block := a.results.add(e.Index, r.Result); block != nil {
			a.ctx.Send(a.Member, block)
		}
		a.setApplied(e.Index)
		if len(a.awaited) > 0 {
			a.answer(e, r)
		}
	}
	// The raft actor reads the applied index in each tick. It needs a turn before that only to pass
	// more entries to the machine or to subscribers.
	a.unreportedBytes += node.EntriesBytes(entries)
	if a.unreportedBytes > a.UnappliedBytesMax/8 || a.Hub.Awaited.Load() != 0 {
		a.unreportedBytes = 0
		a.ctx.Send(a.Member, Progressed{})
	}
	a.serveQueries()
	return nil
}

// applyCommand applies a command, unless its session has its result, and completes the reply.
func (a *applier) applyCommand(e *node.Entry, r *request.Reply) error {
	c, err := session.Decode(e.Data)
	switch {
	case err != nil:
		return err
	case c.Kind == session.KindOpenSession:
		r.Index = node.Index(a.sessions.Open(&c))
		return nil
	case c.Kind == session.KindSessionCommand:
		if verdict, known := a.sessions.Check(&c.CommandID); verdict != session.Apply {
			a.sessions.Suppressed.Add(e.Index)
			*r = suppressedReply(c.CommandID, verdict, known)
			return nil
		}
	}
	r.Result, err = a.machine.Apply(machine.Command{
		Index: e.Index, Term: e.Term, Time: time.Unix(0, e.Time).UTC(), Data: c.Data,
	})
	if err != nil {
		return fmt.Errorf("raft: the machine failed to apply index %d: %w", e.Index, err)
	}
	if c.Kind == session.KindSessionCommand {
		result := session.Result{Index: e.Index, Term: e.Term, Data: r.Result}
		a.sessions.SetResult(&c.CommandID, result)
	}
	return nil
}

// publish sends applied entries to the subscription hub, with the indices of duplicates.
func (a *applier) publish(m *subscribe.LogChunk) {
	known := &a.sessions.Suppressed
	if n := len(m.Entries); n > 0 {
		lo, hi := m.Entries[0].Index, m.Entries[n-1].Index+1
		if lo < known.From {
			m.Entries, m.First = nil, known.From
		} else {
			m.Suppressed = known.Between(lo, hi)
		}
	}
	a.Hub.Post(m)
}

// setApplied records the applied index.
func (a *applier) setApplied(index node.Index) {
	a.applied = index
	a.Hub.Applied.Store(uint64(index))
}
