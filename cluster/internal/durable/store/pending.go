package store

import "slices"

const (
	// TurnBytesMax limits the writes between two calls of [Pending.BeginWrites]. A batch accepts
	// further turns only below batchBytes, so the sum stays below the size limit of a command.
	TurnBytesMax = 512 << 10
	batchBytes   = 256 << 10
	// rowOverheadBytes is an upper bound for the two length prefixes of a row in a command.
	rowOverheadBytes = 8
	// unsharedBytesMax is the amount of committed writes after which a Pending copies its table's
	// rows again, so that the two share memory. With scratch files, the limit is batchBytes.
	unsharedBytesMax = 4 << 20
)

// A Batch holds the writes of one command.
type Batch struct {
	rows map[string]string
	// stateBytes is the part of bytes that the states of grains take.
	bytes, stateBytes int
	after             []func()
}

func (b *Batch) isEmpty() bool { return len(b.rows) == 0 && len(b.after) == 0 }

// Command returns the command that writes the batch in an epoch. It returns nil if the batch has no
// writes: a linearizable query of the epoch then confirms it.
func (b *Batch) Command(epoch uint64) []byte {
	if len(b.rows) == 0 {
		return nil
	}
	command := make([]byte, 0, len(writeCommand)+numberBytes+b.bytes)
	command = append(append(command, writeCommand...), number(epoch)...)
	for key, value := range b.rows {
		command = appendText(appendText(command, key), value)
	}
	return command
}

// Notify calls the functions that [Pending.AfterCommit] has added to the batch.
func (b *Batch) Notify() {
	for _, f := range b.after {
		f()
	}
}

// A Pending is a table together with the leader's writes that are not committed yet. It is not safe
// for concurrent use.
type Pending struct {
	table      *Table
	rows       rows
	overdrafts overdrafts
	// batches wait to be committed. The first may be in flight, and new writes go to the last.
	batches       []*Batch
	unsharedBytes int
	woken         chan struct{}
}

// NewPending returns a Pending without writes.
func NewPending(t *Table) *Pending {
	return &Pending{
		table: t, rows: t.copy(), overdrafts: t.Counts().overdrafts,
		batches: []*Batch{{}}, woken: make(chan struct{}, 1),
	}
}

// BeginWrites starts a series of writes that must be committed together.
func (p *Pending) BeginWrites() {
	if p.last().bytes >= batchBytes {
		p.batches = append(p.batches, &Batch{})
	}
}

func (p *Pending) last() *Batch { return p.batches[len(p.batches)-1] }

// IsBacklogged reports whether writes arrive faster than they are committed.
func (p *Pending) IsBacklogged() bool { return len(p.batches) > 2 }

// IsEmpty reports whether no write and no AfterCommit callback waits for a commit.
func (p *Pending) IsEmpty() bool { return len(p.batches) == 1 && p.last().isEmpty() }

// BytesWithoutStates returns the size of the writes that are not committed yet, apart from states.
func (p *Pending) BytesWithoutStates() (bytes int) {
	for _, b := range p.batches {
		bytes += b.bytes - b.stateBytes
	}
	return bytes
}

// HasNewWrites reports whether the batch that takes the next write already contains a write.
func (p *Pending) HasNewWrites() bool { return len(p.last().rows) > 0 }

// put writes a row. An empty value deletes it.
func (p *Pending) put(key, text string) {
	b := p.last()
	if b.rows == nil {
		b.rows = map[string]string{}
	}
	added := len(key) + len(text) + rowOverheadBytes
	if former, ok := b.rows[key]; ok {
		added = len(text) - len(former)
	}
	b.rows[key] = text
	if b.bytes += added; isStateKey(key) {
		b.stateBytes += added
	}
	p.overdrafts.add(key, p.rows.set(key, value{text: text}).text, -1)
	p.overdrafts.add(key, text, 1)
	p.Wake()
}

// isCommitted reports whether the table has the latest value of a row.
func (p *Pending) isCommitted(key string) bool {
	latest, committed := p.rows.value(key), p.table.value(key)
	if latest.place == nil && committed.place == nil {
		return latest.text == committed.text
	}
	return !slices.ContainsFunc(p.batches, func(b *Batch) bool {
		_, isWritten := b.rows[key]
		return isWritten
	})
}

// AfterCommit registers f for [Batch.Notify]. f runs once all writes so far are committed, and it
// is confirmed that no newer leader had started when AfterCommit was called.
func (p *Pending) AfterCommit(f func()) {
	b := p.last()
	b.after = append(b.after, f)
	p.Wake()
}

// Woken is ready after a write, AfterCommit or Wake. It has one receiver: the goroutine that
// commits the batches.
func (p *Pending) Woken() <-chan struct{} { return p.woken }

// Wake makes Woken ready.
func (p *Pending) Wake() {
	select {
	case p.woken <- struct{}{}:
	default:
	}
}

// Next returns the batch to commit, or nil. That batch takes no more writes.
func (p *Pending) Next() *Batch {
	if len(p.batches) == 1 {
		if p.last().isEmpty() {
			return nil
		}
		p.batches = append(p.batches, &Batch{})
	}
	return p.batches[0]
}

// OnCommitted removes the batch that Next has returned, after the table has applied it.
func (p *Pending) OnCommitted() {
	p.unsharedBytes += p.batches[0].bytes
	p.batches[0], p.batches = nil, p.batches[1:]
	limit := unsharedBytesMax
	if p.table.scratch != nil {
		limit = batchBytes
	}
	if p.unsharedBytes < limit {
		return
	}
	p.rows, p.unsharedBytes = p.table.copy(), 0
	for _, b := range p.batches {
		for key, text := range b.rows {
			p.rows.set(key, value{text: text})
		}
	}
}
