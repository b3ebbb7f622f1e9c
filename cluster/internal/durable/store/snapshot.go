package store

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	raft "example.com/raftactor/actor"
)

// rowBytesMax is above the size of any key or value. It limits the harm of a corrupted snapshot.
const rowBytesMax = 16 << 20

// Snapshot implements [raft.Machine].
func (t *Table) Snapshot() (raft.View, error) { return snapshot{t.copy()}, nil }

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
	for key, value := range s.scan("", "") {
		buffer = appendText(appendText(buffer, key), value)
		if len(buffer) >= bufferBytes && !flush() {
			return written, err
		}
	}
	flush()
	return written, err
}

// Restore implements [raft.Machine].
func (t *Table) Restore(state io.Reader) error {
	restored, r := newRows(), bufio.NewReader(state)
	var counts Counts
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
		counts.add(key, value, 1)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows, t.counts = restored, counts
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
