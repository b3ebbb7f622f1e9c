package durable

import (
	"context"
	"errors"
	"time"
)

const (
	// A batch takes no further turn when it has batchBytes, and a turn has at most turnBytesMax.
	// Together, they stay below the limit of a command.
	batchBytes, turnBytesMax = 256 << 10, 512 << 10
	// rowOverheadBytes is above the bytes that a command needs for the two lengths of a row.
	rowOverheadBytes = 8
	// unsharedBytesMax is the amount of writes after which the draft shares the table's memory
	// again.
	unsharedBytesMax = 4 << 20
)

var errSuperseded = errors.New("another host has begun")

// A batch has the writes of one command.
type batch struct {
	rows  map[string]string
	bytes int
	// after are called without the host's lock, when the batch is committed.
	after []func()
}

func (b *batch) isEmpty() bool { return len(b.rows) == 0 && len(b.after) == 0 }

// A draft is the table with the writes that are not committed yet. The host's lock guards it.
type draft struct {
	rows
	// batches wait for their commit. The first may be in flight, and the last one takes the writes.
	batches       []*batch
	unsharedBytes int
	// woken wakes the goroutine that commits.
	woken chan struct{}
}

func newDraft(t *table) draft {
	return draft{rows: t.copy(), batches: []*batch{{}}, woken: make(chan struct{}, 1)}
}

// beginWrites starts writes that must be committed together.
func (d *draft) beginWrites() {
	if d.last().bytes >= batchBytes {
		d.batches = append(d.batches, &batch{})
	}
}

func (d *draft) last() *batch { return d.batches[len(d.batches)-1] }

// isBacklogged reports whether the writes outrun the commits.
func (d *draft) isBacklogged() bool { return len(d.batches) > 2 }

// isCommitted reports whether no write and no reply waits for a commit.
func (d *draft) isCommitted() bool { return len(d.batches) == 1 && d.last().isEmpty() }

// put writes a row. An empty value deletes it.
func (d *draft) put(key, value string) {
	b := d.last()
	if b.rows == nil {
		b.rows = map[string]string{}
	}
	if former, ok := b.rows[key]; ok {
		b.bytes -= len(key) + len(former) + rowOverheadBytes
	}
	b.rows[key] = value
	b.bytes += len(key) + len(value) + rowOverheadBytes
	d.set(key, value)
	d.wake()
}

// afterCommit calls f when all writes so far are committed, and the host is known to have been the
// only one until now.
func (d *draft) afterCommit(f func()) {
	b := d.last()
	b.after = append(b.after, f)
	d.wake()
}

func (d *draft) wake() {
	select {
	case d.woken <- struct{}{}:
	default:
	}
}

// next returns the batch to commit, which takes no more writes, or nil.
func (d *draft) next() *batch {
	if len(d.batches) == 1 {
		if d.last().isEmpty() {
			return nil
		}
		d.batches = append(d.batches, &batch{})
	}
	return d.batches[0]
}

// onCommitted removes the first batch, which the table has applied.
func (d *draft) onCommitted(t *table) {
	d.unsharedBytes += d.batches[0].bytes
	d.batches[0], d.batches = nil, d.batches[1:]
	if d.unsharedBytes < unsharedBytesMax {
		return
	}
	d.rows, d.unsharedBytes = t.copy(), 0
	for _, b := range d.batches {
		for key, value := range b.rows {
			d.set(key, value)
		}
	}
}

// commitBatches runs until the leadership ends, or a commit fails.
func (h *host) commitBatches(ctx context.Context) error {
	idle := time.NewTimer(0)
	defer idle.Stop()
	for {
		h.mu.Lock()
		pause := min(h.dispatch(), h.admitAll())
		h.forgetCalls()
		b := h.draft.next()
		h.mu.Unlock()
		if b != nil {
			if err := h.commit(ctx, b); err != nil {
				return err
			}
			continue
		}
		idle.Reset(pause)
		select {
		case <-h.draft.woken:
		case <-idle.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (h *host) commit(ctx context.Context, b *batch) error {
	sent := time.Now()
	result, err := h.send(ctx, b)
	if err != nil {
		return err
	}
	if numberIn(result) != h.epoch {
		return errSuperseded
	}
	h.mu.Lock()
	if len(result) > numberBytes {
		h.clock.setAfter(numberIn(result[numberBytes:]), sent)
	}
	h.draft.onCommitted(h.table)
	h.commitTime.add(time.Since(sent))
	h.mu.Unlock()
	for _, f := range b.after {
		f()
	}
	return nil
}

// send passes a batch to the group, and returns the table's result.
func (h *host) send(ctx context.Context, b *batch) (string, error) {
	if len(b.rows) == 0 {
		result, err := h.client.Query(ctx, nil)
		return string(result.Data), err
	}
	command := make([]byte, 0, len(writeCommand)+numberBytes+b.bytes)
	command = append(append(command, writeCommand...), number(h.epoch)...)
	for key, value := range b.rows {
		command = appendText(appendText(command, key), value)
	}
	result, err := h.leadership.Propose(ctx, command)
	return string(result.Data), err
}
