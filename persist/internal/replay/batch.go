package replay

import (
	"fmt"
	"slices"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
)

// A Batch is one batch of the log, whole and verified.
type Batch struct {
	Segment *Segment
	Offset  int64
	Header  format.BatchHeader
	// Chain is the checksum of the header.
	Chain uint32
	// Payload is valid until the visitor returns.
	Payload []byte
	// Durable reports whether later writes prove that the batch is durable. Only the newest batch
	// can lack that proof.
	Durable bool
}

// successor returns the number in a successor record, which ends a segment, or zero.
func (b *Batch) successor() uint64 {
	if b.Header.Records != 1 || format.RecordKind(b.Payload) != format.KindSuccessor {
		return 0
	}
	r, _, _ := format.Split(b.Payload)
	number, _ := r.Successor()
	return number
}

// A batchFault describes an invalid batch.
type batchFault struct {
	detail string
	// header is nil if the header itself is invalid.
	header *format.BatchHeader
	// neverTorn reports that a crash cannot cause this fault, so it is always damage.
	neverTorn bool
}

func newFault(h format.BatchHeader, neverTorn bool, text string, args ...any) *batchFault {
	return &batchFault{detail: fmt.Sprintf(text, args...), header: &h, neverTorn: neverTorn}
}

// A cursor reads the batches of one segment in order.
type cursor struct {
	segment *Segment
	file    *readAhead
	// offset is the offset of the next batch, and position is the position after the previous
	// batch.
	offset   int64
	position format.Position
}

// header parses the header of a batch that belongs at the offset.
func (c *cursor) header(b []byte, offset int64) (format.BatchHeader, uint32, error) {
	h, sum, err := format.ParseBatchHeader(b, c.segment.Header.Salt)
	if err == nil && (h.Segment != c.segment.Number || h.Offset != uint64(offset)) {
		err = fmt.Errorf("it belongs to offset %d of segment %d", h.Offset, h.Segment)
	}
	return h, sum, err
}

// next reads the next batch and advances past it, or returns its fault. The batch is valid until
// the next call.
func (c *cursor) next(b *Batch) (*batchFault, error) {
	all, err := c.file.bytes(c.offset, format.BatchHeaderBytes)
	if err != nil {
		return nil, err
	}
	h, sum, err := c.header(all, c.offset)
	if err != nil {
		detail := fmt.Sprintf("the header of batch %d is not valid: %v", c.position.Sequence+1, err)
		return &batchFault{detail: detail}, nil
	}
	switch {
	case h.Sequence != c.position.Sequence+1:
		return newFault(h, true, "batch %d follows batch %d", h.Sequence, c.position.Sequence), nil
	case h.Previous != c.position.Chain:
		return newFault(h, true, "batch %d follows another batch %d than the one before it",
			h.Sequence, c.position.Sequence), nil
	case h.Durable != c.position.Sequence:
		return newFault(h, true, "batch %d follows durable batch %d", h.Sequence, h.Durable), nil
	}
	// Read the next header with the batch: it proves that the batch is durable.
	length := format.BatchHeaderBytes + int64(h.PayloadBytes)
	whole := format.BatchBytes(int64(h.PayloadBytes))
	if length <= c.file.size-c.offset {
		if all, err = c.file.bytes(c.offset, whole+format.BatchHeaderBytes); err != nil {
			return nil, err
		}
	}
	if int64(len(all)) < length {
		return newFault(h, false, "batch %d of %d bytes exceeds the file", h.Sequence, length), nil
	}
	payload := all[format.BatchHeaderBytes:length]
	if format.Checksum(payload) != h.PayloadChecksum {
		return newFault(h, false, "the records of batch %d have a wrong checksum", h.Sequence), nil
	}
	if err := checkRecords(payload, h.Records); err != nil {
		return newFault(h, true, "batch %d has invalid records: %v", h.Sequence, err), nil
	}
	*b = Batch{Segment: c.segment, Offset: c.offset, Header: h, Chain: sum, Payload: payload}
	if int64(len(all)) > whole {
		after, _, err := c.header(all[whole:], c.offset+whole)
		b.Durable = err == nil && after.Durable >= h.Sequence
	}
	c.offset += whole
	c.position = format.Position{Sequence: h.Sequence, Chain: sum}
	return nil, nil
}

// checkRecords checks that the payload consists of count valid records.
func checkRecords(payload []byte, count uint32) error {
	var n uint32
	for ; len(payload) > 0; n++ {
		_, rest, err := format.Next(payload)
		if err != nil {
			return fmt.Errorf("record %d: %w", n+1, err)
		}
		payload = rest
	}
	if n != count {
		return fmt.Errorf("got %d records, want %d", n, count)
	}
	return nil
}

func (c *cursor) damage(f *batchFault, reason string) error {
	return &Damage{c.segment.Name, c.offset, f.detail + reason, c.readableKeys(f)}
}

// readableKeys returns the keys of the records in an invalid batch. A damaged key may match no
// member. The result is nil if records may be missing.
func (c *cursor) readableKeys(f *batchFault) []node.Incarnation {
	if f.header == nil {
		return nil
	}
	b, err := c.file.bytes(c.offset, int64(format.BatchHeaderBytes)+int64(f.header.PayloadBytes))
	if err != nil || len(b) < format.BatchHeaderBytes {
		return nil
	}
	var keys []node.Incarnation
	for b = b[format.BatchHeaderBytes:]; len(b) > 0; {
		r, rest, err := format.Split(b)
		if err != nil {
			return nil
		}
		if r.Key != 0 && !slices.Contains(keys, r.Key) {
			keys = append(keys, r.Key)
		}
		b = rest
	}
	return keys
}
