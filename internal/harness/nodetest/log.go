package nodetest

import (
	"fmt"

	"example.com/raftactor/node"
)

// A Log is a [node.Log] that loses unsynced writes in a crash. It holds two images: one with all
// writes, which the node reads, and one with the durable writes, which survives a crash. A write
// reaches the durable image with [Log.Complete].
type Log struct {
	written, durable *node.MemoryLog
	// memo and durableMemo belong to these images.
	memo, durableMemo []byte
	// outdated is the incarnation of which this log is an old copy, or zero.
	outdated node.Incarnation
	// pending are the writes that are not durable, oldest first.
	pending []write
	// fresh counts the writes at the end of pending that Sync has not given a sequence number yet.
	fresh int
	// synced is the highest sequence number that was completed.
	synced uint64

	withhold  int
	failAfter int
	failWith  error
}

// write is one call of a writing method.
type write struct {
	kind      writeKind
	seq       uint64
	entries   []node.Entry
	index     node.Index // where to truncate from or compact through
	term      node.Term  // of the entry at index, or before entries, before the write
	hardState node.HardState
	meta      node.SnapshotMeta
	// incarnation is the new incarnation of a writeIncarnation.
	incarnation node.Incarnation
	// commit is the commit index that becomes durable with the write.
	commit node.Index
	// founding is the configuration of a writeFounding.
	founding node.Configuration
	memo     []byte
}

type writeKind uint8

const (
	writeEntries writeKind = iota
	writeTruncation
	writeHardState
	writeIncarnation
	writeFounding
	writeCompaction
	writeInstallation
	writeMemo
)

var _ node.Log = (*Log)(nil)

// NewLog returns an empty log for a new incarnation of a member.
func NewLog(incarnation node.Incarnation) *Log {
	return &Log{
		written: node.NewMemoryLog(incarnation), durable: node.NewMemoryLog(incarnation),
		failAfter: -1,
	}
}

// Durable is the image that a crash would leave. It must not be changed.
func (l *Log) Durable() *node.MemoryLog { return l.durable }

// KeepInMemory simulates a log that keeps only the given number of its last entries in memory:
// [Log.Entries] returns [node.ErrNotInMemory] for older entries. Zero keeps all entries in memory.
func (l *Log) KeepInMemory(entries int) { l.withhold = entries }

// FailAfter lets the given number of writes succeed, and makes all later writes fail with err. A
// failed write has no effect.
func (l *Log) FailAfter(writes int, err error) { l.failAfter, l.failWith = writes, err }

// Sync assigns the sequence number seq to the writes since the last Sync. They become durable when
// seq is completed.
func (l *Log) Sync(seq uint64) {
	for i := len(l.pending) - l.fresh; i < len(l.pending); i++ {
		l.pending[i].seq = seq
	}
	l.fresh = 0
}

// Complete makes all writes durable whose sequence number is at most seq.
func (l *Log) Complete(seq uint64) {
	done := 0
	for done < len(l.pending)-l.fresh && l.pending[done].seq <= seq {
		if err := l.pending[done].to(l.durable, &l.durableMemo); err != nil {
			panic(fmt.Sprintf("nodetest: a write that could be staged cannot be completed: %v",
				err))
		}
		done++
	}
	l.pending = append(l.pending[:0], l.pending[done:]...)
	l.synced = max(l.synced, seq)
}

// PartialSync makes up to n of the oldest pending writes durable, regardless of their sequence
// numbers. It simulates a crash during a sync.
func (l *Log) PartialSync(n int) {
	n = min(n, len(l.pending))
	for i := range n {
		if err := l.pending[i].to(l.durable, &l.durableMemo); err != nil {
			panic(fmt.Sprintf("nodetest: a write that could be staged cannot be completed: %v",
				err))
		}
	}
	l.fresh = min(l.fresh, len(l.pending)-n)
	l.pending = append(l.pending[:0], l.pending[n:]...)
}

// Pending returns the number of writes that are not durable.
func (l *Log) Pending() int { return len(l.pending) }

// Crash discards all writes that are not durable. Sequence numbers start again with the next node.
func (l *Log) Crash() {
	l.written, l.memo = l.durable.Clone(), l.durableMemo
	l.written.SetStart(node.NewStart(l.written.Start().Number()+1,
		uint32(l.written.Start())*0x9e3779b1+1))
	l.durable.SetStart(l.written.Start())
	l.pending, l.fresh, l.synced, l.failAfter = nil, 0, 0, -1
}

// Read answers a [node.ReadEntries], even for entries that are not in memory. It returns nothing if
// the entries are gone.
func (l *Log) Read(lo, hi node.Index, bytesMax int) []node.Entry {
	hi = min(hi, l.written.LastIndex()+1)
	if lo < l.written.FirstIndex() || lo >= hi {
		return nil
	}
	entries, err := l.written.Entries(lo, hi, bytesMax)
	if err != nil {
		return nil
	}
	return entries
}

// Incarnation implements [node.Log].
func (l *Log) Incarnation() node.Incarnation { return l.written.Incarnation() }

// HardState implements [node.Log].
func (l *Log) HardState() node.HardState { return l.written.HardState() }

// Start implements [node.Log].
func (l *Log) Start() node.Start { return l.written.Start() }

// Commit implements [node.Log].
func (l *Log) Commit() node.Index { return l.written.Commit() }

// Time implements [node.Log].
func (l *Log) Time() int64 { return l.written.Time() }

// Founders implements [node.Log].
func (l *Log) Founders() node.Configuration { return l.written.Founders() }

// Snapshot implements [node.Log].
func (l *Log) Snapshot() node.SnapshotMeta { return l.written.Snapshot() }

// FirstIndex implements [node.Log].
func (l *Log) FirstIndex() node.Index { return l.written.FirstIndex() }

// LastIndex implements [node.Log].
func (l *Log) LastIndex() node.Index { return l.written.LastIndex() }

// Term implements [node.Log].
func (l *Log) Term(i node.Index) (node.Term, error) { return l.written.Term(i) }

// Entries implements [node.Log].
func (l *Log) Entries(lo, hi node.Index, bytesMax int) ([]node.Entry, error) {
	if l.withhold > 0 && lo+node.Index(l.withhold) <= l.written.LastIndex() {
		return nil, node.ErrNotInMemory
	}
	return l.written.Entries(lo, hi, bytesMax)
}

// Configurations implements [node.Log].
func (l *Log) Configurations() ([]node.Entry, error) { return l.written.Configurations() }

// Append implements [node.Log].
func (l *Log) Append(entries []node.Entry) error {
	term, _ := l.written.Term(l.written.LastIndex())
	return l.stage(write{
		kind: writeEntries, entries: append([]node.Entry(nil), entries...),
		term: term,
	})
}

// Truncate implements [node.Log].
func (l *Log) Truncate(from node.Index) error {
	term, _ := l.written.Term(from)
	return l.stage(write{kind: writeTruncation, index: from, term: term})
}

// SetHardState implements [node.Log].
func (l *Log) SetHardState(s node.HardState) error {
	return l.stage(write{kind: writeHardState, hardState: s})
}

// SetCommit implements [node.Log].
func (l *Log) SetCommit(i node.Index) { l.written.SetCommit(i) }

// SetIncarnation implements [node.Log].
func (l *Log) SetIncarnation(i node.Incarnation) error {
	return l.stage(write{kind: writeIncarnation, incarnation: i})
}

// SetFounders implements [node.Log].
func (l *Log) SetFounders(c node.Configuration) error {
	return l.stage(write{kind: writeFounding, founding: c})
}

// Memo implements [node.MemoLog].
func (l *Log) Memo() []byte { return l.memo }

// SetMemo implements [node.MemoLog].
func (l *Log) SetMemo(memo []byte) error { return l.stage(write{kind: writeMemo, memo: memo}) }

// Compact implements [node.Log].
func (l *Log) Compact(meta node.SnapshotMeta, through node.Index) error {
	return l.stage(write{kind: writeCompaction, meta: meta, index: through})
}

// Install implements [node.Log].
func (l *Log) Install(meta node.SnapshotMeta) error {
	return l.stage(write{kind: writeInstallation, meta: meta})
}

func (l *Log) stage(w write) error {
	if l.failAfter == 0 {
		return l.failWith
	}
	if l.failAfter > 0 {
		l.failAfter--
	}
	if err := w.to(l.written, &l.memo); err != nil {
		return err
	}
	w.commit = l.written.Commit()
	l.pending = append(l.pending, w)
	l.fresh++
	return nil
}

// unnamed returns the writes since the last Sync, which have no sequence number yet.
func (l *Log) unnamed() []write { return l.pending[len(l.pending)-l.fresh:] }

func (w *write) to(image *node.MemoryLog, memo *[]byte) error {
	image.SetCommit(max(w.commit, image.Commit()))
	switch w.kind {
	case writeEntries:
		return image.Append(w.entries)
	case writeTruncation:
		return image.Truncate(w.index)
	case writeHardState:
		return image.SetHardState(w.hardState)
	case writeIncarnation:
		return image.SetIncarnation(w.incarnation)
	case writeFounding:
		return image.SetFounders(w.founding)
	case writeMemo:
		*memo = w.memo
		return nil
	case writeCompaction:
		return image.Compact(w.meta, w.index)
	default:
		return image.Install(w.meta)
	}
}
