package persist

import (
	"slices"

	"example.com/raftactor/persist/internal/format"
)

// A recordBuffer contains encoded records.
type recordBuffer struct {
	// buffer begins with room for the header of a batch.
	buffer []byte
	count  uint32
}

func newRecordBuffer() *recordBuffer {
	return &recordBuffer{buffer: make([]byte, format.BatchHeaderBytes, format.BlockBytes)}
}

func (b *recordBuffer) records() []byte { return b.buffer[format.BatchHeaderBytes:] }

// bytes returns the length of the batch in a segment.
func (b *recordBuffer) bytes() int64 { return format.BatchBytes(int64(len(b.records()))) }

// reserve makes room for records, and for the padding and the footer of the batch.
func (b *recordBuffer) reserve(bytes int) {
	b.buffer = slices.Grow(b.buffer, bytes+format.BlockBytes+format.BatchFooterBytes)
}

// add adds one record. The function record appends its encoding.
func (b *recordBuffer) add(record func([]byte) []byte) {
	b.buffer = record(b.buffer)
	b.count++
}

// addRecords adds count encoded records.
func (b *recordBuffer) addRecords(records []byte, count uint32) {
	b.reserve(len(records))
	b.buffer, b.count = append(b.buffer, records...), b.count+count
}
