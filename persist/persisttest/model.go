package persisttest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"

	"example.com/raftactor/node"
)

// A model is the expected content of a member's storage.
type model struct {
	incarnation node.Incarnation
	start       node.Start
	hard        node.HardState
	// commit is the commit index, and written is its value at the last sync of staged records. The log
	// may return either, or a value between them. staged is true if there are staged records.
	commit, written node.Index
	staged          bool
	// time is the highest time written.
	time       int64
	founding   node.Configuration
	snapshot   node.SnapshotMeta
	state      []byte
	first      node.Index
	beforeTerm node.Term
	entries    []node.Entry

	// source generates the data of commands, so that no two commands are equal.
	source *rand.Rand
}

func newModel() *model {
	return &model{first: 1, source: rand.New(rand.NewPCG(1, 2))}
}

func (d *model) last() node.Index { return d.first + node.Index(len(d.entries)) - 1 }

func (d *model) term(i node.Index) node.Term {
	if i == d.first-1 {
		return d.beforeTerm
	}
	return d.entries[i-d.first].Term
}

// data returns a new command.
func (d *model) data(size int) []byte {
	b := make([]byte, 0, size+8)
	for len(b) < size {
		word := d.source.Uint64()
		for range 8 {
			b = append(b, byte(word))
			word >>= 8
		}
	}
	return b[:size:size]
}

// next returns the next entry, or the one skip entries later.
func (d *model) next(skip int, term node.Term, kind node.EntryKind, data []byte) node.Entry {
	i := d.last() + 1 + node.Index(skip)
	return node.Entry{Index: i, Term: term, Time: timeOf(i), Kind: kind, Data: data}
}

// timeOf returns the time of an entry. It increases along the log.
func timeOf(i node.Index) int64 { return 1_000_000 + int64(i) }

// meta returns the metadata of a snapshot at an index. Its configuration depends on the index.
func (d *model) meta(index node.Index, term node.Term) node.SnapshotMeta {
	return node.SnapshotMeta{
		Index: index, Term: term, Time: timeOf(index), ConfigurationIndex: (index + 1) / 2,
		Configuration: configuration(int(index % 5)),
	}
}

// configuration returns one of several configurations, which together use every field.
func configuration(kind int) node.Configuration {
	members := []node.Member{{
		ID: 1, Suffrage: node.Voter, Incarnation: 77, System: "system",
		Address: "host-1:7000",
	}}
	for i := range kind {
		members = append(members, node.Member{
			ID: node.ID(i + 2), Suffrage: node.Learner,
			Address: "host",
		})
	}
	c := node.NewConfiguration(members...)
	c.Group = node.GroupID(kind)
	return c
}

func (d *model) append(entries []node.Entry) {
	d.entries = append(d.entries, entries...)
	d.time = max(d.time, timeOf(d.last()))
}

func (d *model) truncate(from node.Index) { d.entries = slices.Clone(d.entries[:from-d.first]) }

func (d *model) compact(meta node.SnapshotMeta, through node.Index, state []byte) {
	d.beforeTerm = d.term(through)
	d.entries = slices.Clone(d.entries[through+1-d.first:])
	d.first, d.snapshot, d.state = through+1, meta, state
	d.time = max(d.time, meta.Time)
}

func (d *model) install(meta node.SnapshotMeta, state []byte) {
	d.first, d.beforeTerm, d.entries = meta.Index+1, meta.Term, nil
	d.snapshot, d.state = meta, state
	d.time = max(d.time, meta.Time)
}

// configurations returns the configuration entries after the snapshot.
func (d *model) configurations() []node.Entry {
	var found []node.Entry
	for _, e := range d.entries {
		if e.Kind == node.EntryConfiguration && e.Index > d.snapshot.Index {
			found = append(found, e)
		}
	}
	return found
}

// equalEntries compares entries. The data of an empty entry may be nil.
func equalEntries(a, b []node.Entry) bool {
	return slices.EqualFunc(a, b, func(a, b node.Entry) bool {
		return a.Index == b.Index && a.Term == b.Term && a.Time == b.Time && a.Kind == b.Kind &&
			bytes.Equal(a.Data, b.Data)
	})
}

// difference describes the first difference between entries.
func difference(got, want []node.Entry) string {
	for i := range got {
		if g, w := got[i], want[i]; !equalEntries(got[i:i+1], want[i:i+1]) {
			return fmt.Sprintf("the %v of index %d, term %d and time %d with %d bytes is not the "+
				"%v of index %d, term %d and "+
				"time %d with %d bytes that was written",
				g.Kind, g.Index, g.Term, g.Time, len(g.Data), w.Kind, w.Index, w.Term, w.Time,
				len(w.Data))
		}
	}
	return fmt.Sprintf("they are %d, and %d were written", len(got), len(want))
}

// equalMeta compares the metadata of snapshots without their handles.
func equalMeta(a, b node.SnapshotMeta) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Time == b.Time &&
		a.ConfigurationIndex == b.ConfigurationIndex &&
		a.Configuration.Equal(b.Configuration)
}

// checkModel compares the storage with the model.
func (m *member) checkModel(when string) {
	d, log := m.model, m.log
	wrong := func(what string, got, want any) {
		m.errorf("%s: %s is %v, want %v", when, what, got, want)
	}
	if got := log.Incarnation(); got != d.incarnation || got == 0 {
		wrong("the incarnation", got, d.incarnation)
	}
	if got := log.HardState(); got != d.hard {
		wrong("the hard state", got, d.hard)
	}
	if got := log.Start(); got != d.start {
		wrong("the start", got, d.start)
	}
	if got := log.Commit(); got < d.written || got > d.commit {
		wrong("the commit index", got, fmt.Sprintf("%d to %d", d.written, d.commit))
	}
	if got, least := log.Time(), d.heldTime(); got < least || got > d.time {
		wrong("the time", got, fmt.Sprintf("%d to %d", least, d.time))
	}
	if got := log.Founders(); !got.Equal(d.founding) {
		wrong("the founding configuration", got, d.founding)
	}
	if got := log.Snapshot(); !equalMeta(got, d.snapshot) {
		wrong("the snapshot", got, d.snapshot)
	}
	if first, last := log.FirstIndex(), log.LastIndex(); first != d.first || last != d.last() {
		m.fatalf("%s: the log holds %d to %d, want %d to %d", when, first, last, d.first, d.last())
	}
	for i := d.first - 1; i <= d.last(); i++ {
		if term, err := log.Term(i); err != nil || term != d.term(i) {
			m.fatalf("%s: the term of %d is %d, %v, want %d", when, i, term, err, d.term(i))
		}
	}
	if got, err := log.Configurations(); err != nil || !equalEntries(got, d.configurations()) {
		m.errorf("%s: %d configurations, %v, want %d", when, len(got), err, len(d.configurations()))
	}
	m.compareEntries(when)
	if d.snapshot.Index > 0 {
		m.holds(when, log.Snapshot(), d.state)
	}
}

// heldTime returns the time of the last entry, or of the snapshot.
func (d *model) heldTime() int64 {
	if len(d.entries) == 0 {
		return d.snapshot.Time
	}
	return max(d.snapshot.Time, timeOf(d.last()))
}

// compareEntries reads and compares all entries.
func (m *member) compareEntries(when string) {
	d := m.model
	for lo := d.first; lo <= d.last(); {
		got := m.read(lo, d.last()+1, 1<<20)
		if want := d.entries[lo-d.first:][:len(got)]; !equalEntries(got, want) {
			m.fatalf("%s: reading %d entries from %d on: %s", when, len(got), lo,
				difference(got, want))
		}
		lo += node.Index(len(got))
	}
}

// read reads entries from memory or disk, and checks the limits.
func (m *member) read(lo, hi node.Index, bytesMax int) []node.Entry {
	entries, err := m.log.Entries(lo, hi, bytesMax)
	if err == node.ErrNotInMemory { //nolint:errorlint // documented to be returned unwrapped
		entries, err = m.storage.ReadEntries(lo, hi, bytesMax)
	}
	m.must(err, "reading entries from %d up to but without %d", lo, hi)
	m.keepsLimits(entries, lo, hi, bytesMax)
	if len(entries) == 0 {
		m.fatalf("reading entries from %d up to but without %d: none, and they are held", lo, hi)
	}
	return entries
}

// keepsLimits checks that entries are within the requested limits.
func (p *probe) keepsLimits(entries []node.Entry, lo, hi node.Index, bytesMax int) {
	bytes := 0
	for i := range entries {
		bytes += len(entries[i].Data)
		if want := lo + node.Index(i); entries[i].Index != want {
			p.fatalf("reading from %d: the entry in place %d has index %d", lo, i, entries[i].Index)
		}
	}
	if len(entries) > int(hi-lo) || (len(entries) > 1 && bytes > bytesMax) {
		p.fatalf("reading from %d up to but without %d and %d bytes at most: %d entries of %d "+
			"bytes",
			lo, hi, bytesMax, len(entries), bytes)
	}
}
