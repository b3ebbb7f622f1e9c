package raft

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// applierWork is the work that one turn of the raft actor has for the applier, in order.
type applierWork struct {
	items     []any
	applyRuns []applyRun // the ones in items; their memory is reused, too
}

// applierWorks has finished work for reuse.
var applierWorks = sync.Pool{New: func() any { return &applierWork{} }}

func (w *applierWork) add(item any) { w.items = append(w.items, item) }

func (w *applierWork) addRun(entries []node.Entry) {
	w.applyRuns = append(w.applyRuns, applyRun{entries})
	w.add(&w.applyRuns[len(w.applyRuns)-1])
}

// flush sends the work to the applier.
func (w *applierWork) flush(r *raftActor) {
	if len(w.items) == 0 {
		return
	}
	r.applierWork = applierWorks.Get().(*applierWork)
	r.applier.SendUserMessage(nil, w)
}

// Items of work, besides requests.
type (
	// applyRun is a run of committed entries.
	applyRun struct{ entries []node.Entry }
	// readEntries requests entries that are not in memory.
	readEntries struct {
		id       ID
		lo, hi   Index
		bytesMax int
	}
	restoreSnapshot struct{ meta node.SnapshotMeta }
	// takeSnapshot requests a snapshot. first is the first index in the log.
	takeSnapshot struct {
		meta  node.SnapshotMeta
		first Index
	}
)

// The applier owns the user's machine. It applies commands, replies to their requests, answers
// queries, and captures snapshots, in the order of its work.
type applier struct {
	cfg Config
	// newMachine creates the machine when the applier starts.
	newMachine func() Machine
	machine    Machine
	storage    node.Storage
	system     *actor.ActorSystem
	member     *actor.PID // the raft actor
	ctx        actor.Context

	stats  *memberStats  // the raft actor's
	logger *async.Logger // the raft actor's

	// applied is the last applied index, and term is its term.
	applied Index
	term    Term
	// unreportedBytes is the size of the entries since the last machineApplied.
	unreportedBytes int

	sessions *session.Table
	// results is the checksum of the current block of the log.
	results blockChecksum
	// awaited are the requests whose entries are not applied, in the order in which they were
	// accepted, and queries are those for an index that is not applied.
	awaited, queries []*request
	// restoreIndex is the index of the newest snapshot that the machine must restore. Written by
	// the raft actor.
	restoreIndex *atomic.Uint64
	// isSkipping: an older snapshot was skipped. The applier applies and answers nothing until it
	// has restored the newest.
	isSkipping bool
	// hub sends the applied commands to subscribers.
	hub *subscriptionHub
	// isStopping ends the writing of snapshots. The snapshot writers read it.
	isStopping atomic.Bool
	// hasFailed: the machine's state is invalid.
	hasFailed bool
}

func newApplier(r *raftActor) *applier {
	return &applier{
		cfg: r.cfg, newMachine: r.newMachine, storage: r.storage,
		system: r.system,
		member: r.self, hub: &r.hub, stats: &r.stats, logger: r.logger,
		restoreIndex: &r.restoreIndex,
		results:      blockChecksum{entries: r.cfg.checksumEntries},
		sessions:     &session.Table{Suppressed: session.SuppressedIndices{From: 1}},
	}
}

// Receive handles work.
func (a *applier) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.ctx = ctx
		if a.machine = a.newMachine(); a.machine == nil {
			a.hasFailed = true
			fail(ctx, a.member, errNoMachine)
			return
		}
		checker, _ := a.machine.(CommandChecker)
		ctx.Send(a.member, &machineStarted{checker})
	case *applierWork:
		for _, item := range m.items {
			if a.hasFailed {
				return
			}
			if err := a.process(ctx, item); err != nil {
				a.hasFailed = true
				fail(ctx, a.member, err)
			}
		}
		clear(m.items)
		clear(m.applyRuns)
		m.items, m.applyRuns = m.items[:0], m.applyRuns[:0]
		applierWorks.Put(m)
	case *actor.Stopping:
		a.isStopping.Store(true)
	}
	a.stats.sessions.Store(int64(a.sessions.Len()))
}

var errNoMachine = errors.New("raft: the newMachine function returned nil")

func (a *applier) process(ctx actor.Context, item any) error {
	switch item := item.(type) {
	case *applyRun:
		if a.isSkipping {
			return nil // the newest snapshot covers the entries
		}
		return a.apply(item.entries)
	case *request:
		a.accept(item)
	case dropAnswered:
		a.awaited, a.queries = removeAnswered(a.awaited), removeAnswered(a.queries)
	case *readEntries:
		read(ctx, a.storage, a.member, item)
	case *takeSnapshot:
		return a.takeSnapshot(ctx, item)
	case *restoreSnapshot:
		return a.restore(ctx, item.meta)
	case *logChunk:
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
			superseded := newRejected(Code_SUPERSEDED, Outcome_NOT_APPLIED,
				"another entry was committed in place of the command")
			a.resolve(reply{rejected: superseded}, func(c *request) bool { return c.term < e.Term })
		}
		r := reply{index: e.Index, term: e.Term}
		if e.Kind == node.EntryCommand {
			if err := a.applyCommand(e, &r); err != nil {
				return err
			}
		}
		if block := a.results.add(e.Index, r.result); block != nil {
			a.ctx.Send(a.member, block)
		}
		a.setApplied(e.Index)
		if len(a.awaited) > 0 {
			a.answer(e, r)
		}
	}
	// The raft actor reads the applied index in each tick. It needs a turn before that only to pass
	// more entries to the machine or to subscribers.
	a.unreportedBytes += node.EntriesBytes(entries)
	if a.unreportedBytes > a.cfg.UnappliedBytesMax/8 || a.hub.awaited.Load() != 0 {
		a.unreportedBytes = 0
		a.ctx.Send(a.member, machineApplied{})
	}
	a.serveQueries()
	return nil
}

// applyCommand applies a command, unless its session has its result, and completes the reply.
func (a *applier) applyCommand(e *node.Entry, r *reply) error {
	c, err := session.Decode(e.Data)
	switch {
	case err != nil:
		return err
	case c.Kind == session.KindOpenSession:
		r.index = Index(a.sessions.Open(&c))
		return nil
	case c.Kind == session.KindSessionCommand:
		if verdict, known := a.sessions.Check(&c.CommandID); verdict != session.Apply {
			a.sessions.Suppressed.Add(e.Index)
			*r = suppressedReply(c.CommandID, verdict, known)
			return nil
		}
	}
	r.result, err = a.machine.Apply(Command{e.Index, e.Term, timeOf(e.Time), c.Data})
	if err != nil {
		return fmt.Errorf("raft: the machine failed to apply index %d: %w", e.Index, err)
	}
	if c.Kind == session.KindSessionCommand {
		result := session.Result{Index: e.Index, Term: e.Term, Data: r.result}
		a.sessions.SetResult(&c.CommandID, result)
	}
	return nil
}

// suppressedReply returns the reply to a command that its session keeps from the machine.
func suppressedReply(id session.CommandID, verdict session.Verdict, known session.Result) reply {
	switch verdict {
	case session.Duplicate:
		return reply{index: known.Index, term: known.Term, result: known.Data}
	case session.Skipped:
		return reply{rejected: newRejected(Code_SESSION_EXPIRED, Outcome_UNKNOWN,
			"sequence %d is below the lowest unanswered one of its session: its result was dropped",
			id.Sequence)}
	default:
		return reply{rejected: newRejected(Code_SESSION_EXPIRED, Outcome_NOT_APPLIED,
			"session %d has expired; this attempt had no effect, but earlier ones may have had; "+
				"open a new session", id.Session)}
	}
}

// publish sends applied entries to the subscription hub, with the indices of duplicates.
func (a *applier) publish(m *logChunk) {
	known := &a.sessions.Suppressed
	if n := len(m.entries); n > 0 {
		lo, hi := m.entries[0].Index, m.entries[n-1].Index+1
		if lo < known.From {
			m.entries, m.first = nil, known.From
		} else {
			m.suppressed = known.Between(lo, hi)
		}
	}
	async.Post(a.system, a.hub.self, m)
}

// setApplied records the applied index.
func (a *applier) setApplied(index Index) {
	a.applied = index
	a.hub.applied.Store(uint64(index))
}

// accept answers a request, or queues it until its index is applied. The entry of a repeated
// membership change may be applied already.
func (a *applier) accept(c *request) {
	switch isWaiting := c.index > a.applied; {
	case c.answered.Load(): // it would otherwise stay until its index is applied
		c.release()
	case c.isWrite() && isWaiting:
		a.awaited = append(a.awaited, c)
	case c.isWrite():
		a.complete(c, reply{index: c.index, term: c.term})
	case isWaiting || a.isSkipping:
		a.queries = append(a.queries, c)
	default:
		a.serve(c)
	}
}

// answer replies to the requests for an entry. A command has one request, which is the first that
// waits. A membership change may have several, because it was repeated.
func (a *applier) answer(e *node.Entry, r reply) {
	isAnswered := func(c *request) bool { return c.index == e.Index && c.term == e.Term }
	if e.Kind != node.EntryCommand {
		a.resolve(r, isAnswered)
	} else if isAnswered(a.awaited[0]) {
		a.complete(a.awaited[0], r)
		a.awaited[0] = nil
		a.awaited = a.awaited[1:]
	}
}

// resolve replies to the requests that match, and whose entries need not be awaited any more.
func (a *applier) resolve(r reply, matches func(*request) bool) {
	a.awaited = slices.DeleteFunc(a.awaited, func(c *request) bool {
		isMatch := matches(c)
		if isMatch {
			a.complete(c, r)
		}
		return isMatch
	})
}

// serveQueries answers the queries whose index is applied.
func (a *applier) serveQueries() {
	a.queries = slices.DeleteFunc(a.queries, func(c *request) bool {
		isReady := c.index <= a.applied
		if isReady {
			a.serve(c)
		}
		return isReady
	})
}

func (a *applier) serve(c *request) {
	r := reply{index: a.applied}
	if c.kind != readyRequest && !c.answered.Load() { // it may have timed out just now
		r.result, r.rejected = a.query(c.payload)
	}
	a.complete(c, r)
}

// query queries the machine. An error or a panic fails this query only.
func (a *applier) query(payload []byte) (result []byte, rejected *Rejected) {
	err := callMachine("Query", func() (err error) {
		result, err = a.machine.Query(payload)
		return err
	})
	if err == nil {
		return result, nil
	}
	var panicked *machinePanic
	if errors.As(err, &panicked) {
		a.logger.Error("query panicked", "panic", panicked.value, "stack", panicked.stack)
	}
	return nil, newRejected(Code_QUERY_FAILED, Outcome_NOT_APPLIED, "%v", err)
}

// takeSnapshot captures a view of the machine. A child writes it, while the applier applies further
// entries.
func (a *applier) takeSnapshot(ctx actor.Context, m *takeSnapshot) error {
	meta := m.meta
	if meta.Index != a.applied {
		return fmt.Errorf("raft: a snapshot at %d was asked for, and %d is applied", meta.Index,
			a.applied)
	}
	var view View
	err := callMachine("Snapshot", func() (err error) {
		if view, err = a.machine.Snapshot(); err == nil && view == nil {
			err = errors.New("the machine returned no snapshot")
		}
		return err
	})
	if err != nil {
		err = fmt.Errorf("raft: taking a snapshot of the machine at %d: %w", meta.Index, err)
		ctx.Send(a.member, &snapshotEnded{meta: meta, err: err})
		return nil
	}
	a.sessions.Suppressed.DropBefore(m.first)
	header := session.EncodeHeader(a.sessions)
	writer := &snapshotWriterActor{
		storage: a.storage, member: a.member, meta: meta,
		header: header, view: view, isStopping: &a.isStopping,
	}
	ctx.Spawn(a.cfg.criticalChildProps(a.member, func() actor.Actor { return writer }))
	return nil
}

// restore restores a snapshot, unless a newer one has replaced it, whose work follows. Then its
// file may be gone.
func (a *applier) restore(ctx actor.Context, meta node.SnapshotMeta) error {
	state, err := a.storage.OpenSnapshot(meta)
	if err == nil {
		defer state.Close()
	}
	if a.isSkipping = Index(a.restoreIndex.Load()) > meta.Index; a.isSkipping {
		return nil
	}
	if err != nil {
		return fmt.Errorf("raft: opening the snapshot at %d: %w", meta.Index, err)
	}
	sessions, own, err := session.ReadHeader(state, state.Size())
	if err != nil {
		return fmt.Errorf("raft: restoring the snapshot at %d: %w", meta.Index, err)
	}
	if err := a.machine.Restore(own); err != nil {
		return fmt.Errorf("raft: the machine failed to restore the snapshot at %d: %w", meta.Index,
			err)
	}
	a.sessions = sessions
	covered := newRejected(Code_OUTCOME_COMPACTED, Outcome_UNKNOWN,
		"a snapshot from the leader covers the command's index, so its outcome is unknown")
	a.resolve(reply{rejected: covered}, func(c *request) bool { return c.index <= meta.Index })
	a.setApplied(meta.Index)
	a.stats.isRestoring.Store(false)
	ctx.Send(a.member, &machineRestored{index: meta.Index})
	a.serveQueries()
	return nil
}

// complete releases a request and replies to it.
func (a *applier) complete(c *request, r reply) {
	c.release()
	c.answer(a.system, r)
}

// dropAnswered drops the requests that have timed out, or whose clients have canceled them. Their
// index may never be applied.
type dropAnswered struct{}

// removeAnswered drops the answered requests, and returns the others in the same slice.
func removeAnswered(requests []*request) []*request {
	return slices.DeleteFunc(requests, func(c *request) bool {
		answered := c.answered.Load()
		if answered {
			c.release()
		}
		return answered
	})
}
