package persist

import (
	"fmt"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/iobudget"
)

// entryBytes is the approximate size in memory of an entry without its data.
const entryBytes = 32

// ReadEntries implements [node.Storage].
func (m *member) ReadEntries(lo, hi node.Index, bytesMax int) ([]node.Entry, error) {
	return m.readEntries(lo, hi, bytesMax, m.store.reads)
}

// readEntries reads entries from disk, one run at a time. The store's writer passes a nil budget,
// because it must not wait for other readers.
func (m *member) readEntries(
	lo, hi node.Index, bytesMax int, budget *iobudget.Budget,
) ([]node.Entry, error) {
	var entries []node.Entry
	for bytes := 0; lo < hi; {
		r, last, ok := m.findRun(lo)
		if !ok {
			return entries, nil
		}
		var read []node.Entry
		err := budget.Run(r.bytes, func() (err error) {
			read, err = m.readRun(r, lo, min(last, hi-1))
			return err
		})
		if err != nil {
			return nil, err
		}
		if len(read) == 0 { // the entries were released or moved, or the store was closed
			if err := m.store.failure(); err != nil {
				return entries, err
			}
			continue
		}
		for _, e := range read {
			if bytes += len(e.Data) + entryBytes; bytes > bytesMax && len(entries) > 0 {
				return entries, nil
			}
			entries = append(entries, e)
		}
		lo = entries[len(entries)-1].Index + 1
	}
	return entries, nil
}

// findRun returns the run with the durable entry i and the index of its last entry.
func (m *member) findRun(i node.Index) (r run, last node.Index, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.findRun(i, m.durableLast())
}

// findRun returns the run with the entry i and the index of its last entry, in a log that ends with
// the index end.
func (s *state) findRun(i, end node.Index) (r run, last node.Index, ok bool) {
	n := s.entries.upTo(i)
	if n == 0 || i <= s.compactedIndex || i > end {
		return run{}, 0, false
	}
	if last = end; n < len(s.entries) {
		last = min(last, s.entries[n].first-1)
	}
	return s.entries[n-1], last, true
}

// readRun reads the entries lo to last of a run, or none if the segment has been released.
func (m *member) readRun(r run, lo, last node.Index) ([]node.Entry, error) {
	g := r.segment
	g.mu.RLock()
	defer g.mu.RUnlock()
	if g.file == nil {
		return nil, nil
	}
	data := make([]byte, r.bytes)
	if err := g.readAt(data, r.offset); err != nil {
		return nil, fmt.Errorf("persist: reading entries %d to %d of member %v: %w", lo, last,
			m.state.name, err)
	}
	return m.state.decodeRun(m.store.dir, r, data, lo, last)
}

// decodeRun returns the entries lo to last in the data of a run. dir is the store's directory.
func (s *state) decodeRun(
	dir string, r run, data []byte, lo, last node.Index,
) (entries []node.Entry, err error) {
	g := r.segment
	for i, rest := r.first, data; i <= last; i++ {
		record, after, err := format.Next(rest)
		record.IsEarly = g.isEarly
		var e node.Entry
		if err == nil {
			e, err = record.Entry()
		}
		entry := record.Kind == format.KindEntry && record.Key == s.key
		if err == nil && (!entry || e.Index != i || e.Term != r.term) {
			err = fmt.Errorf("got a %v with index %d and term %d", record.Kind, e.Index, e.Term)
		}
		if err != nil {
			return nil, &DamageError{
				Dir: dir, File: g.name, Offset: r.offset + int64(len(data)-len(rest)),
				Detail: fmt.Sprintf("entry %d: %v", i, err), Members: []MemberName{s.name},
			}
		}
		if i >= lo {
			entries = append(entries, e)
		}
		rest = after
	}
	return entries, nil
}
