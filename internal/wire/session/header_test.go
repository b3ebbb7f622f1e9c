package session

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"testing"
	"testing/iotest"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
)

// An expandedSnapshot continues after its start with one byte, as a small compressed file can.
type expandedSnapshot struct {
	start     []byte
	filler    byte
	readBytes int
}

func (s *expandedSnapshot) ReadAt(p []byte, offset int64) (int, error) {
	if s.readBytes += len(p); s.readBytes > 4<<20 {
		return 0, errors.New("the test allows no further reads")
	}
	n := copy(p, s.start[min(offset, int64(len(s.start))):])
	copy(p[n:], bytes.Repeat([]byte{s.filler}, len(p)-n))
	return len(p), nil
}

func TestAMalformedTableIsRefusedWithoutReadingWhatItDeclares(t *testing.T) {
	const tableBytes = 1 << 30
	for name, c := range map[string]struct {
		// numbers begin with the two limits and the number of sessions.
		numbers []uint64
		filler  byte
	}{
		"zeros":                {nil, 0},
		"an endless number":    {nil, 0xff},
		"empty sessions":       {[]uint64{1, 1, 1 << 20}, 0},
		"one session repeated": {[]uint64{1, 1, 1 << 20}, 1},
		"empty results":        {[]uint64{1, 1, 1, 7, 1, tableBytes / 4}, 0},
		"a large result":       {[]uint64{1, 1, 1, 7, 1, 1, 5, 1, tableBytes - 100}, 0},
		"a result too large":   {[]uint64{1, 1, 1, 7, 1, 1, 5, 1, 1 << 63}, 0},
		"too many indices":     {[]uint64{1, 1, 0, 1, tableBytes}, 1},
		"too few indices":      {[]uint64{1, 1, 0, 1, tableBytes / 16}, 1},
	} {
		start := binary.BigEndian.AppendUint64([]byte(headerMagic), tableBytes)
		for _, n := range c.numbers {
			start = binary.AppendUvarint(start, n)
		}
		snapshot := &expandedSnapshot{start: start, filler: c.filler}
		if _, _, err := ReadHeader(snapshot, 2*tableBytes); !errors.Is(err, errTable) {
			t.Errorf("%s: got %v, want %v", name, err, errTable)
		}
	}
}

// largeTable has a session with the most results, of which some exceed any buffer.
func largeTable() *Table {
	var table Table
	id := table.Open(&Command{SessionsMax: 1, BytesMax: 1 << 30})
	for sequence := uint64(1); sequence <= SequencesMax; sequence++ {
		r := Result{Index: node.Index(sequence), Term: 1, Data: make([]byte, sequence%3)}
		if sequence%20_000 == 0 {
			r.Data = bytes.Repeat([]byte{byte(sequence)}, 100_000)
		} else if sequence%3 == 0 {
			r.Detail = []byte(hooks.NilDetail)
		}
		table.SetResult(&CommandID{id, sequence, 1}, r)
	}
	return &table
}

func TestALargeTableIsReadWhole(t *testing.T) {
	want := largeTable()
	data := append(EncodeHeader(want), "machine"...)
	got, state, err := ReadHeader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got.encode(nil), want.encode(nil)) || got.bytes != want.bytes {
		t.Errorf("got a different table of %d bytes, want %d", got.bytes, want.bytes)
	}
	if err := iotest.TestReader(state, []byte("machine")); err != nil {
		t.Error(err)
	}
}

func TestAFailedReadIsNoMalformedTable(t *testing.T) {
	data := EncodeHeader(largeTable())
	for _, readable := range []int{headerBytes, len(data) / 2, len(data) - 1} {
		_, _, err := ReadHeader(bytes.NewReader(data[:readable]), int64(len(data)))
		if !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%d readable bytes: got %v, want the error of the read", readable, err)
		}
	}
}
