package block

import (
	"bytes"
	"math"
	"reflect"
	"testing"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

const testKey node.Incarnation = 0x1112131415161718

type record struct {
	machine.Command
	result []byte
}

func newRecord(index node.Index, nanoseconds int64, command, result string) record {
	return record{machine.Command{
		Index: index, Term: 3, Version: 2, Time: time.Unix(0, nanoseconds).UTC(),
		Data: []byte(command),
	}, []byte(result)}
}

// records follow the index 4. They have an empty command, a time that falls, and the largest steps.
var records = []record{
	newRecord(7, 1000, "first", "a"),
	newRecord(8, 1000, "", "b"),
	newRecord(300, 999, string(make([]byte, Alignment)), "c"),
	newRecord(math.MaxUint64, math.MaxInt64, "last", "d"),
}

func pack(records []record) *Block {
	b := New(make([]byte, 0, HeaderBytes), 4, &records[0].Command)
	for _, r := range records {
		b.Append(&r.Command, r.result)
	}
	return &b
}

func drain(r *Reader, after node.Index) (all []record) {
	for {
		var c machine.Command
		result, isFound := r.Next(after, &c)
		if !isFound {
			return all
		}
		all = append(all, record{c, result})
	}
}

func unpack(b *Block, after node.Index) []record {
	var r Reader
	r.Reset(b)
	return drain(&r, after)
}

// unseal returns the block at the start of a file's content, or nil if it is damaged.
func unseal(data []byte, key node.Incarnation) *Block {
	header, length, ok := ParseHeader(data, key, int64(len(data)))
	if !ok {
		return nil
	}
	if b := (&Block{Header: header, Data: data[:length]}); b.IsIntact() {
		return b
	}
	return nil
}

func expect[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %.300v, want %.300v", got, want)
	}
}

func TestAReaderGetsTheCommandsAfterAnIndex(t *testing.T) {
	b := pack(records)
	for after, skipped := range map[node.Index]int{0: 0, 6: 0, 7: 1, 8: 2, 299: 2, 300: 3} {
		expect(t, unpack(b, after), records[skipped:])
	}
	expect(t, unpack(b, b.Last), nil)
	expect(t, drain(new(Reader), 0), nil)
}

func TestAReaderContinuesInAGrowingBlock(t *testing.T) {
	var r Reader
	b := pack(records[:1])
	r.Continue(b)
	expect(t, drain(&r, 0), records[:1])
	b.Append(&records[1].Command, records[1].result)
	expect(t, drain(&r, 0), nil)
	r.Continue(b)
	expect(t, drain(&r, 0), records[1:2])
	r.Continue(pack(records[2:]))
	expect(t, drain(&r, 0), records[2:])
}

func TestAppendingToAReadCommandLeavesTheBlockUnchanged(t *testing.T) {
	b := pack(records)
	for _, r := range unpack(b, 0) {
		_, _ = append(r.Data, 'x'), append(r.result, 'x')
	}
	expect(t, unpack(b, 0), records)
}

func TestNoRecordExceedsItsEstimate(t *testing.T) {
	b := pack(records[:1])
	for _, r := range records[1:] {
		limit := len(b.Data) + RecordBytesMax(&r.Command, r.result)
		if b.Append(&r.Command, r.result); len(b.Data) > limit {
			t.Errorf("index %d: got %d bytes, want at most %d", r.Index, len(b.Data), limit)
		}
	}
}

func TestABlockMatchesOnlyItsTermAndVersion(t *testing.T) {
	b := pack(records)
	expect(t, b.Matches(&machine.Command{Term: 3, Version: 2}), true)
	expect(t, b.Matches(&machine.Command{Term: 4, Version: 2}), false)
	expect(t, b.Matches(&machine.Command{Term: 3, Version: 3}), false)
}

func TestSealingPadsAReusedBufferWithZeros(t *testing.T) {
	b := New(bytes.Repeat([]byte{'x'}, Alignment), 4, &records[0].Command)
	b.Append(&records[0].Command, records[0].result)
	expect(t, b.Seal(testKey), pack(records[:1]).Seal(testKey))
}
