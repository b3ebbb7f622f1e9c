package store

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	raft "example.com/raftactor/actor"
)

// rowBytesMax exceeds the size of any key or value. It limits what a corrupted snapshot can make
// Restore allocate.
const rowBytesMax = 16 << 20

// Snapshot implements [raft.Machine].
func (t *Table) Snapshot() (raft.View, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isClosed {
		return nil, errClosed
	}
	for _, f := range t.files {
		f.acquire()
	}
	t.views.Add(1)
	return &snapshot{t, t.rows.copy(), slices.Clone(t.files)}, nil
}

type snapshot struct {
	table *Table
	rows  rows
	files []*file
}

// Release implements [raft.View].
func (s *snapshot) Release() {
	for _, f := range s.files {
		f.release()
	}
	s.files = nil
	s.table.views.Add(-1)
}

// WriteTo implements [raft.View].
func (s *snapshot) WriteTo(w io.Writer) (written int64, err error) {
	const bufferBytes = 64 << 10
	var buffer []byte
	flush := func() bool {
		var n int
		n, err = w.Write(buffer)
		written, buffer = written+int64(n), buffer[:0]
		return err == nil
	}
	s.rows.tree.Ascend(nil, func(key string, v value) bool {
		buffer = binary.AppendUvarint(appendText(buffer, key), uint64(v.size()))
		if buffer = append(buffer, v.text...); v.place != nil {
			start := len(buffer)
			buffer = append(buffer, make([]byte, v.size())...)
			err = s.table.read(buffer[start:], true, v.place)
		}
		return err == nil && (len(buffer) < bufferBytes || flush())
	})
	if err == nil {
		flush()
	}
	return written, err
}

// Restore implements [raft.Machine].
func (t *Table) Restore(state io.Reader) error {
	restored := NewTable()
	restored.UseScratch(t.scratch, t.logger)
	defer restored.Close()
	if err := restored.load(bufio.NewReader(state)); err != nil {
		return err
	}
	t.appending.Lock()
	defer t.appending.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isClosed {
		return errClosed
	}
	t.dropFiles()
	t.rows, t.counts = restored.rows, restored.counts
	t.files, t.newest, t.fileBytes = restored.files, restored.newest, restored.fileBytes
	restored.files = nil
	t.updateClaim()
	return nil
}

// load fills a new table that no other goroutine uses yet. It fails if states cannot be written to
// the scratch files, because they may not fit into memory.
func (t *Table) load(r *bufio.Reader) error {
	var movable []row
	movableBytes := 0
	for count := 1; ; count++ {
		_, end := r.Peek(1)
		if end == io.EOF || movableBytes >= stepBytes {
			if err := t.setOnDisk(movable, true); err != nil {
				return fmt.Errorf("writing the states of durable grains to the volume: %w", err)
			}
			movable, movableBytes = nil, 0
		}
		if end == io.EOF {
			return nil
		}
		key, keyErr := readText(r)
		text, textErr := readText(r)
		if err := errors.Join(keyErr, textErr); err != nil {
			return fmt.Errorf("reading row %d of a partition: %w", count, err)
		}
		if next := (row{key, value{text: text}}); t.scratch != nil && next.isMovable() {
			movable, movableBytes = append(movable, next), movableBytes+len(text)
		} else {
			t.rows.tree.Set(key, next.value)
			t.counts.add(key, next.value, 1)
		}
	}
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
