package apply

import (
	"sync"

	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// Work is the work that one turn of the raft actor has for the applier, in order.
type Work struct {
	Items []any
	// early counts the items that AddEarly has added. They alone are no reason to send the work to the
	// applier.
	early int
	// batched counts the queries in the batches among the items.
	batched   int
	applyRuns []Run // backs the *Run items, so that their memory is reused, too
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*Work) IgnoreDeadLetterLogging() {}

// applierWorks contains finished work for reuse.
var applierWorks = sync.Pool{New: func() any { return &Work{} }}

// NewWork returns empty work. The applier reuses it when it is done.
func NewWork() *Work { return applierWorks.Get().(*Work) }

// Add adds a pointer to a request.Request, a logread.Request, a subscribe.LogChunk, a
// [TakeSnapshot], a [RestoreSnapshot] or a [Compare], or the value [TrySnapshot] or [DropAnswered].
func (w *Work) Add(item any) {
	w.Items = append(w.Items, item)
	w.batched += batchedIn(item)
}

// Steps counts the items, and the queries of their batches. The applier reports each step, because
// a long batch would otherwise look like one query that hangs.
func (w *Work) Steps() int { return len(w.Items) + w.batched }

func batchedIn(item any) int {
	if c, ok := item.(*request.Request); ok && c.Batch() != nil {
		return c.Batch().Len()
	}
	return 0
}

// AddEarly adds the request of a command that is not committed yet. The applier needs the request
// only when the command's entry arrives, so it does not make the work due.
func (w *Work) AddEarly(c *request.Request) {
	w.early++
	w.Add(c)
}

// IsDue reports whether the applier has something to do.
func (w *Work) IsDue() bool { return len(w.Items) > w.early }

// AddRun adds committed entries.
func (w *Work) AddRun(entries []node.Entry) {
	w.applyRuns = append(w.applyRuns, Run{entries})
	w.Add(&w.applyRuns[len(w.applyRuns)-1])
}

// Run is a run of committed entries.
type Run struct{ Entries []node.Entry }

// RestoreSnapshot makes the state machine restore a snapshot.
type RestoreSnapshot struct {
	Meta node.SnapshotMeta
	// First is the first index in the log. InMemory are the entries from there on, as far as the
	// snapshot covers them and they are in memory.
	First    node.Index
	InMemory []node.Entry
}

// Compare requests a [Found] for an index. The applier sends no reply if it does not know the
// value.
type Compare struct {
	Subject node.Subject
	Index   node.Index
}

// AbandonQueries rejects the queries that wait for an entry after Last, which will not arrive.
type AbandonQueries struct {
	Last   node.Index
	Reason string
}

// TakeSnapshot requests a snapshot.
type TakeSnapshot struct {
	Meta node.SnapshotMeta
	// Applied is the index of the last applied entry. It is below Meta.Index only in a [node.Jump].
	Applied node.Index
	// First is the first index in the log, and Saved is the index of the log's snapshot.
	First, Saved node.Index
}

// TrySnapshot requests the trial of a snapshot. The applier always replies with [SnapshotTried].
type TrySnapshot struct{}

// DropAnswered drops the requests that have timed out, or whose clients have canceled them. Their
// index may never be applied.
type DropAnswered struct{}
