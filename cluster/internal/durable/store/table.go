package store

import (
	"bytes"
	"strconv"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftctl/grainadmin"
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
	mu sync.Mutex
	// Guarded by mu.
	rows   rows
	counts Counts
}

// NewTable returns an empty table.
func NewTable() *Table { return &Table{rows: newRows()} }

// Apply implements [raft.Machine].
func (t *Table) Apply(c raft.Command) ([]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := uint64(c.Time.UnixNano())
	if duration, ok := bytes.CutPrefix(c.Data, []byte(holdCommand)); ok {
		return t.hold(now, string(duration)), nil
	}
	if batch, ok := bytes.CutPrefix(c.Data, []byte(writeCommand)); ok {
		t.write(batch)
	} else if string(c.Data) == beginCommand {
		t.set(epochRow, number(uint64(c.Index)))
	} else {
		return nil, nil
	}
	return []byte(t.rows.get(epochRow) + number(now)), nil
}

// set is called with mu held, as write and hold are.
func (t *Table) set(key, value string) {
	t.counts.add(key, t.rows.set(key, value), -1)
	t.counts.add(key, value, 1)
}

func (t *Table) write(batch []byte) {
	batch, isCurrent := bytes.CutPrefix(batch, []byte(t.rows.get(epochRow)))
	for isCurrent && len(batch) > 0 {
		key, rest, _ := cutText(batch)
		value, rest, ok := cutText(rest)
		if !ok {
			return
		}
		t.set(string(key), string(value))
		batch = rest
	}
}

// hold returns a result that changes whenever the partition accepts mail.
func (t *Table) hold(now uint64, duration string) []byte {
	milliseconds, err := strconv.ParseUint(duration, 10, 32)
	if err != nil {
		return nil
	}
	t.set(holdRow, number(now+milliseconds*uint64(time.Millisecond)))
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

func (t *Table) get(key string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rows.get(key)
}

func (t *Table) copy() rows {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rows.copy()
}
