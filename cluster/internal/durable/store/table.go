package store

import (
	"bytes"
	"context"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/internal/wire/grainadmin"
)

// Each command of a table begins with one of these words.
const (
	beginCommand = "begin"
	writeCommand = "write"
	holdCommand  = grainadmin.HoldCommand
)

// BeginCommand returns the command with which a leader starts its epoch. From then on, the table
// ignores the batches of earlier epochs.
func BeginCommand() []byte { return []byte(beginCommand) }

// ParseResult decodes the result of [BeginCommand], [Batch.Command] or [Table.Query]. The time is
// zero for a query.
func ParseResult(result []byte) (epoch, time uint64) {
	text := string(result)
	return numberIn(text), numberIn(text[min(len(text), numberBytes):])
}

// A Table is the [raft.Machine] of a partition. It is safe for concurrent use.
type Table struct {
	// scratch is nil if all states stay in memory.
	scratch hooks.Scratch
	logger  *slog.Logger
	intact  context.Context
	fail    context.CancelCauseFunc

	// appending is held during a write to the newest file, and is taken before mu.
	appending locks.Mutex
	// views counts the snapshots that are being written. They keep files from being deleted, even
	// files that contain only garbage.
	views atomic.Int64
	// isFailing is true if the last write failed. Guarded by appending.
	isFailing bool

	mu sync.Mutex
	// Guarded by mu.

	rows   rows
	counts Counts
	// files includes newest, to which states are appended. newest is nil if the next append has to
	// create a file.
	files  []*file
	newest *file
	// fileBytes is the size of the files. claim is the growth that updateClaim has announced.
	fileBytes, claim int64
	isClosed         bool
}

// NewTable returns an empty table.
func NewTable() *Table {
	t := &Table{rows: newRows()}
	t.intact, t.fail = context.WithCancelCause(context.Background())
	return t
}

// Apply implements [raft.Machine].
func (t *Table) Apply(c raft.Command) ([]byte, error) {
	now := uint64(c.Time.UnixNano())
	if duration, ok := bytes.CutPrefix(c.Data, []byte(holdCommand)); ok {
		return t.hold(now, string(duration)), nil
	}
	if batch, ok := bytes.CutPrefix(c.Data, []byte(writeCommand)); ok {
		t.write(batch)
	} else if string(c.Data) == beginCommand {
		t.setInMemory(row{epochRow, value{text: number(uint64(c.Index))}})
	} else {
		return nil, nil
	}
	return []byte(t.get(epochRow) + number(now)), nil
}

// write applies a batch, unless the batch belongs to an earlier epoch.
func (t *Table) write(batch []byte) {
	batch, isCurrent := bytes.CutPrefix(batch, []byte(t.get(epochRow)))
	if !isCurrent {
		return
	}
	rows := rowsIn(batch)
	if t.scratch == nil {
		t.setInMemory(rows...)
		return
	}
	if t.setOnDisk(rows, false) != nil {
		t.setInMemory(rows...) // Compact moves the states later
	}
	t.keepUp()
}

// rowsIn decodes a batch, up to its first incomplete row.
func rowsIn(batch []byte) (rows []row) {
	for len(batch) > 0 {
		key, rest, _ := cutText(batch)
		text, rest, ok := cutText(rest)
		if !ok {
			break
		}
		rows, batch = append(rows, row{string(key), value{text: string(text)}}), rest
	}
	return rows
}

func (t *Table) setInMemory(rows ...row) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range rows {
		t.setValue(r.key, r.value)
	}
	t.updateClaim()
}

// setValue writes a row, or deletes it if v is empty. The caller holds mu.
func (t *Table) setValue(key string, v value) {
	former := t.rows.set(key, v)
	t.counts.add(key, former, -1)
	t.counts.add(key, v, 1)
	if p := v.place; p != nil {
		p.file.liveBytes += int64(p.size)
	}
	if p := former.place; p != nil {
		p.file.liveBytes -= int64(p.size)
		t.dropIfUnused(p.file)
	}
}

// hold makes the partition reject mail for duration, in milliseconds. Its result contains the
// highest number received from each partition, so a backup can tell whether mail was accepted
// between two holds.
func (t *Table) hold(now uint64, duration string) []byte {
	milliseconds, err := strconv.ParseUint(duration, 10, 32)
	if err != nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.setValue(holdRow, value{text: number(now + milliseconds*uint64(time.Millisecond))})
	result := []byte(holdCommand)
	for key, value := range t.rows.scan(receivedRow, "") {
		result = append(append(result, key...), value...)
	}
	return result
}

// Query implements [raft.Machine]. It returns the epoch.
func (t *Table) Query([]byte) ([]byte, error) { return []byte(t.get(epochRow)), nil }

// Counts returns a summary of the rows.
func (t *Table) Counts() Counts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.counts
}

func (t *Table) get(key string) string { return t.value(key).text }

func (t *Table) value(key string) value {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rows.value(key)
}

func (t *Table) copy() rows {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rows.copy()
}
