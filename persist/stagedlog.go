package persist

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
)

// stagedLog is the [node.Log] of an open member: the durable state and the staged records. Only the
// goroutine that steps the node uses it.
type stagedLog struct {
	logState
	member *member
	key    node.Incarnation
	// staged are the records that have not been submitted, or nil.
	staged *writeBatch
	// countedBytes is the part of staged that the store counts as unwritten.
	countedBytes int
	// entries caches the last entries. All earlier entries are durable.
	entries node.EntryBuffer
}

var _ node.Log = (*stagedLog)(nil)

// reset restarts the log from the durable state. It keeps the commit index and the time if their
// values in memory are newer.
func (l *stagedLog) reset(s *state) {
	commit, time := max(l.commit, s.commit), max(l.time, s.time)
	*l = stagedLog{logState: s.logState, member: l.member, key: s.key}
	l.commit, l.time, l.configurations = commit, time, slices.Clone(s.configurations)
	l.entries.Reset(s.last + 1)
}

func (l *stagedLog) Incarnation() node.Incarnation { return l.incarnation }

func (l *stagedLog) Start() node.Start { return l.member.store.start }

func (l *stagedLog) Founders() node.Configuration { return l.founders }

func (l *stagedLog) HardState() node.HardState { return l.hard }

func (l *stagedLog) Commit() node.Index { return l.commit }

func (l *stagedLog) Time() int64 { return l.time }

func (l *stagedLog) Snapshot() node.SnapshotMeta { return l.snapshot }

func (l *stagedLog) FirstIndex() node.Index { return l.compactedIndex + 1 }

func (l *stagedLog) LastIndex() node.Index { return l.last }

func (l *stagedLog) Configurations() ([]node.Entry, error) {
	return slices.Clone(l.configurations), nil
}

func (l *stagedLog) Term(i node.Index) (node.Term, error) {
	switch {
	case i == l.compactedIndex:
		return l.compactedTerm, nil
	case i < l.compactedIndex || i > l.last:
		return 0, fmt.Errorf("term of index %d: %v", i, &l.logState)
	case i >= l.entries.First():
		return l.entries.At(i).Term, nil
	}
	r, _, ok := l.member.findRun(i)
	if !ok {
		return 0, fmt.Errorf("persist: term of index %d: entry not found", i)
	}
	return r.term, nil
}

func (l *stagedLog) Entries(lo, hi node.Index, bytesMax int) ([]node.Entry, error) {
	if lo <= l.compactedIndex || hi > l.last+1 || lo >= hi {
		return nil, fmt.Errorf("persist: reading entries %d to %d: %v", lo, hi-1, &l.logState)
	}
	if lo < l.entries.First() {
		return nil, node.ErrNotInMemory
	}
	return l.entries.Slice(lo, hi, bytesMax), nil
}

// stage stages one record. The function record appends its encoding.
func (l *stagedLog) stage(record func([]byte) []byte) error {
	if err := l.member.store.failure(); err != nil {
		return err
	}
	if l.staged == nil {
		l.staged = newWriteBatch()
	}
	l.staged.add(record)
	l.countStaged()
	return nil
}

// countStaged adds the bytes that were staged since its last call to the store's count of unwritten
// bytes.
func (l *stagedLog) countStaged() {
	bytes := len(l.staged.records())
	l.member.store.logRoom.unwrittenBytes.Add(int64(bytes - l.countedBytes))
	l.countedBytes = bytes
}

func (l *stagedLog) Append(entries []node.Entry) error {
	if err := l.member.store.failure(); err != nil || len(entries) == 0 {
		return err
	}
	bytes := 0
	for i := range entries {
		if want := l.last + 1 + node.Index(i); entries[i].Index != want {
			return fmt.Errorf("persist: appending index %d, want %d", entries[i].Index, want)
		}
		bytes += format.RecordHeaderBytes + format.EntryHeaderBytes + len(entries[i].Data)
	}
	if l.staged == nil {
		l.staged = newWriteBatch()
	}
	l.staged.reserve(bytes)
	l.staged.count += uint32(len(entries))
	l.entries.Append(entries)
	for i := range entries {
		e := &entries[i]
		l.last, l.time = e.Index, max(l.time, e.Time)
		if e.Kind == node.EntryConfiguration {
			l.configurations = append(l.configurations, *e)
		}
		l.staged.buffer = format.AppendEntry(l.staged.buffer, l.key, e)
	}
	l.countStaged()
	// Durable entries can be read from disk.
	if quota := l.member.store.recentBytes(); l.entries.Bytes() > quota {
		l.member.mu.Lock()
		durable := l.member.durableLast()
		l.member.mu.Unlock()
		l.entries.Release(durable, quota/2)
	}
	return nil
}

func (l *stagedLog) Truncate(from node.Index) error {
	if err := l.truncate(from); err != nil {
		return l.invalid(err)
	}
	if from < l.entries.First() {
		l.entries.Reset(from)
	} else {
		l.entries.Truncate(from)
	}
	l.member.setTruncatedFrom(from)
	return l.stage(func(b []byte) []byte { return format.AppendTruncate(b, l.key, from) })
}

func (l *stagedLog) SetHardState(s node.HardState) error {
	l.hard = s
	return l.stage(func(b []byte) []byte { return format.AppendHardState(b, l.key, s) })
}

// SetCommit implements [node.Log]. The index is written with the next records of the member, or
// when the writer is idle.
func (l *stagedLog) SetCommit(i node.Index) {
	if i = min(i, l.last); i > l.commit {
		l.member.mu.Lock()
		defer l.member.mu.Unlock()
		l.commit = i
		l.member.store.hasCommits.Store(true)
	}
}

func (l *stagedLog) SetIncarnation(i node.Incarnation) error {
	l.incarnation = i
	return l.stage(func(b []byte) []byte { return format.AppendIncarnation(b, l.key, i) })
}

func (l *stagedLog) SetFounders(c node.Configuration) error {
	l.founders = c
	return l.stage(func(b []byte) []byte { return format.AppendFounders(b, l.key, c) })
}

// Memo implements [node.MemoLog].
func (l *stagedLog) Memo() []byte { return l.memo }

// SetMemo implements [node.MemoLog].
func (l *stagedLog) SetMemo(memo []byte) error {
	if len(memo) == 0 || len(memo) > format.MemoBytesMax {
		return l.invalid(fmt.Errorf("memo of %d bytes, want 1 to %d", len(memo),
			format.MemoBytesMax))
	}
	l.memo = memo
	err := l.stage(func(b []byte) []byte { return format.AppendMemo(b, l.key, memo) })
	if err != nil {
		return err
	}
	return l.SetFounders(l.founders)
}

func (l *stagedLog) Compact(meta node.SnapshotMeta, through node.Index) error {
	c := format.Compaction{Through: through, Snapshot: meta}
	err := checkHandle(meta)
	if err == nil {
		c.ThroughTerm, err = l.Term(through)
	}
	if err == nil {
		err = l.compact(c)
	}
	if err != nil {
		return l.invalid(err)
	}
	l.entries.Release(through, 0)
	return l.stage(func(b []byte) []byte { return format.AppendCompact(b, l.key, c) })
}

func (l *stagedLog) Install(meta node.SnapshotMeta) error {
	err := checkHandle(meta)
	if err == nil {
		err = l.install(meta)
	}
	if err != nil {
		return l.invalid(err)
	}
	l.entries.Reset(meta.Index + 1)
	l.member.setTruncatedFrom(1)
	return l.stage(func(b []byte) []byte { return format.AppendInstall(b, l.key, meta) })
}

// invalid returns the error for an invalid call, or the store's error if the store has failed.
func (l *stagedLog) invalid(err error) error {
	return cmp.Or(l.member.store.failure(), fmt.Errorf("persist: %w", err))
}

func checkHandle(meta node.SnapshotMeta) error {
	if _, ok := meta.Handle.(string); !ok || meta.Index == 0 {
		return fmt.Errorf("invalid handle %v of the snapshot at %d", meta.Handle, meta.Index)
	}
	return nil
}
