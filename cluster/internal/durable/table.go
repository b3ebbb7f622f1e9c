package durable

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftctl/grainadmin"
)

// The commands of a table begin with one of these words. Any other command has no effect, and an
// empty result.
const (
	// beginCommand starts an epoch. Its result is the epoch and the time.
	beginCommand = "begin"
	// writeCommand is followed by an epoch, and by keys and values with their lengths. It has the
	// result of beginCommand, and no effect in another epoch.
	writeCommand = "write"
	// holdCommand has a result that changes whenever the partition accepts mail.
	holdCommand = grainadmin.HoldCommand
)

// rowBytesMax is above the size of any key or value. It limits the harm of a damaged snapshot.
const rowBytesMax = 16 << 20

// A table is the [raft.Machine] of a partition. It is safe for concurrent use.
type table struct {
	mu sync.Mutex
	// Guarded by mu.
	rows   rows
	counts counts
}

// Apply implements [raft.Machine].
func (t *table) Apply(c raft.Command) ([]byte, error) {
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

// set is called with mu held.
func (t *table) set(key, value string) {
	t.counts.add(key, t.rows.set(key, value), -1)
	t.counts.add(key, value, 1)
}

func (t *table) write(batch []byte) {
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

func (t *table) hold(now uint64, duration string) []byte {
	milliseconds, err := strconv.ParseUint(duration, 10, 32)
	if err != nil {
		return nil
	}
	t.set(holdRow, number(now+milliseconds*uint64(time.Millisecond)))
	var received []byte
	t.rows.scan(receivedRow, "", func(key, value string) bool {
		received = append(append(received, key...), value...)
		return true
	})
	return append([]byte(holdCommand), received...)
}

// Query implements [raft.Machine]. It returns the epoch.
func (t *table) Query([]byte) ([]byte, error) { return []byte(t.get(epochRow)), nil }

func (t *table) get(key string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rows.get(key)
}

func (t *table) scan(prefix, first string, visit func(key, value string) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows.scan(prefix, first, visit)
}

func (t *table) count() counts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.counts
}

func (t *table) copy() rows {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rows.copy()
}

// Snapshot implements [raft.Machine].
func (t *table) Snapshot() (raft.View, error) { return snapshot{t.copy()}, nil }

// A snapshot is written as keys and values with their lengths, in order.
type snapshot struct{ rows }

// Release implements [raft.View].
func (snapshot) Release() {}

// WriteTo implements [raft.View].
func (s snapshot) WriteTo(w io.Writer) (written int64, err error) {
	const bufferBytes = 64 << 10
	var buffer []byte
	flush := func() bool {
		var n int
		n, err = w.Write(buffer)
		written, buffer = written+int64(n), buffer[:0]
		return err == nil
	}
	s.scan("", "", func(key, value string) bool {
		buffer = appendText(appendText(buffer, key), value)
		return len(buffer) < bufferBytes || flush()
	})
	if err == nil {
		flush()
	}
	return written, err
}

// Restore implements [raft.Machine].
func (t *table) Restore(state io.Reader) error {
	restored, r := newRows(), bufio.NewReader(state)
	var counted counts
	for {
		if _, err := r.Peek(1); err == io.EOF {
			break
		}
		key, keyErr := readText(r)
		value, valueErr := readText(r)
		if err := errors.Join(keyErr, valueErr); err != nil {
			return fmt.Errorf("reading row %d of a partition: %w", restored.tree.Len()+1, err)
		}
		restored.tree.Load(key, value)
		counted.add(key, value, 1)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows, t.counts = restored, counted
	return nil
}

func readText(r *bufio.Reader) (string, error) {
	length, err := binary.ReadUvarint(r)
	if err != nil {
		return "", err
	}
	if length > rowBytesMax {
		return "", fmt.Errorf("a length is %d, want at most %d", length, rowBytesMax)
	}
	text := make([]byte, length)
	_, err = io.ReadFull(r, text)
	return string(text), err
}
