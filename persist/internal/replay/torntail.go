package replay

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/raftactor/persist/internal/format"
)

// SectorBytes is the unit that a disk writes as a whole.
const SectorBytes = 512

// A Tail is the newest batch if a crash has torn it before it was durable.
type Tail struct {
	File   string
	Offset int64
	// Bytes is the length of the batch, as far as the file reaches.
	Bytes    int64
	Sequence uint64
	// SameBoot reports whether the host has not rebooted since the write. If so, a kill or a failed
	// write has torn the batch. Otherwise the host may have lost power, or its boot id is unknown.
	SameBoot bool
}

// classifyTail distinguishes a torn batch from damage, for a fault in the newest segment. Both
// results are nil if the log simply ends there, and the rest of the file is older content.
func (c *cursor) classifyTail(f *batchFault, bootID string) (*Tail, error) {
	if f.neverTorn {
		return nil, c.damage(f, "")
	}
	later, footer, err := c.findLater()
	if err != nil {
		return nil, err
	}
	if later != nil {
		reason := fmt.Sprintf("; it was durable, since batch %d at offset %d is newer",
			later.Sequence, later.Offset)
		return nil, c.damage(f, reason)
	}
	written := cmp.Or(f.header, footer)
	if written == nil {
		return nil, nil
	}
	tail := &Tail{
		File: c.segment.Name, Offset: c.offset, Sequence: written.Sequence,
		Bytes:    min(format.BatchBytes(int64(written.PayloadBytes)), c.file.size-c.offset),
		SameBoot: bootID != "" && bootID == c.segment.Header.BootID,
	}
	if !tail.SameBoot || f.header != nil && footer == nil {
		return tail, nil
	}
	b, err := c.file.bytes(c.offset, format.BatchHeaderBytes+int64(written.PayloadBytes))
	if err != nil {
		return nil, err
	}
	if f.header == nil && !headerSectorLost(b, footer) || f.header != nil && !dataSectorLost(b) {
		return nil, c.damage(f, "; it was not torn, since the machine has not been restarted")
	}
	return tail, nil
}

// findLater searches for a batch that was written after the invalid batch became durable, and for
// the footer of the invalid batch. Each result is nil if it is not found.
func (c *cursor) findLater() (later, footer *format.BatchHeader, err error) {
	err = c.file.blocks(c.offset, func(offset int64, block []byte) bool {
		if offset > c.offset {
			if h, _, err := c.header(block, offset); err == nil && h.Durable > c.position.Sequence {
				later = &h
				return true
			}
		}
		if len(block) < format.BlockBytes {
			return false
		}
		last := block[format.BlockBytes-format.BatchFooterBytes:]
		h, err := format.ParseBatchFooter(last, c.segment.Header.Salt)
		end := int64(h.Offset) + format.BatchBytes(int64(h.PayloadBytes))
		switch {
		case err != nil || h.Segment != c.segment.Number || end != offset+format.BlockBytes:
		case h.Offset == uint64(c.offset) && h.Sequence == c.position.Sequence+1 &&
			h.Previous == c.position.Chain:
			footer = &h
		case h.Offset > uint64(c.offset) && h.Durable > c.position.Sequence:
			later = &h
		}
		return later != nil
	})
	return later, footer, err
}

// headerSectorLost reports whether the whole first sector of a batch was lost, as opposed to only
// its header being damaged. If the sector was lost, the batch's records are invalid, too, or the
// sector contains an older batch with a different header.
func headerSectorLost(batch []byte, footer *format.BatchHeader) bool {
	segment, sequence := format.PeekBatchHeader(batch)
	older := segment != footer.Segment && sequence != footer.Sequence
	return older || footer.PayloadBytes == 0 ||
		format.Checksum(batch[format.BatchHeaderBytes:]) != footer.PayloadChecksum
}

// dataSectorLost reports whether a failed write or sync can explain invalid records between a valid
// header and a valid footer. After such a failure, some sectors of the batch still contain older
// content, which may include valid records. Two findings rule that explanation out: an invalid
// record that lies entirely within the header's sector, which was written, and a record in which
// only one bit is wrong.
func dataSectorLost(batch []byte) bool {
	at, length := int64(format.BatchHeaderBytes), int64(len(batch))
	for {
		_, rest, err := format.Next(batch[at:])
		if err != nil {
			break
		}
		if at = length - int64(len(rest)); at == length {
			return true // all records are valid, but not those that were written
		}
	}
	sector := batch[at:min(length, (at/SectorBytes+1)*SectorBytes)]
	bytes, ok := format.RecordBytes(sector)
	withHeader := ok && at+bytes <= SectorBytes
	return !withHeader && !isBitFlip(sector)
}

// isBitFlip reports whether b begins with a record in which one bit is wrong.
func isBitFlip(b []byte) bool {
	b = slices.Clone(b)
	for i := range 8 * len(b) {
		b[i/8] ^= 1 << (i % 8)
		if _, _, err := format.Next(b); err == nil {
			return true
		}
		b[i/8] ^= 1 << (i % 8)
	}
	return false
}
