package replay

import "example.com/raftactor/persist/internal/format"

// A scan contains the parameters for reading one segment.
type scan struct {
	segment *Segment
	// newest reports that this is the newest segment, which is read to the end of the log. Other
	// segments are read up to end.
	newest bool
	// end is a position that a newer segment names, or zero.
	end format.Position
	// durable is the sequence number up to which all batches are known to have been durable.
	durable uint64
	onBatch func(*Batch) error
}

// scan returns a [*Damage] for damage, and nil for a torn tail.
func (r *reader) scan(s *scan) error {
	g, l := s.segment, r.log
	if err := r.open(g); err != nil {
		return err
	}
	defer r.file.close()
	if size := r.file.size; s.newest && uint64(size) < g.Header.Bytes {
		return damaged(g.Name, size, "cut off: got %d bytes, want %d", size, g.Header.Bytes)
	}
	c := &cursor{segment: g, file: &r.file, offset: format.BlockBytes, position: g.Header.End}
	defer func() { g.End, l.Bytes = c.offset, l.Bytes+r.file.read }()
	for {
		begins := c.offset == format.BlockBytes
		if last := c.position.Sequence; s.end != c.position && s.end.Sequence != 0 &&
			(s.end.Sequence == last || begins && s.end.Sequence < last) {
			return damaged(g.Name, c.offset, "batch %d ends here, and the next segment continues "+
				"from another batch %d", last, s.end.Sequence)
		}
		if !s.newest && c.position.Sequence >= s.end.Sequence {
			return nil
		}
		var b Batch
		f, err := c.next(&b)
		switch {
		case err != nil:
			return err
		case f != nil && c.position.Sequence < s.durable:
			return c.damage(f, "; it was durable, since later writes build on it")
		case f != nil:
			tail, err := c.classifyTail(f, r.bootID)
			if tail != nil {
				l.Tail = tail
			}
			return err
		}
		if number := b.successor(); number != 0 {
			return r.segmentDamage(number, g.Name+" names the segment as its successor")
		}
		b.Durable = b.Durable || b.Header.Sequence <= s.durable
		if err := s.onBatch(&b); err != nil {
			return err
		}
		l.Batches++
		if begins {
			g.First = b.Header.Sequence
		}
		g.Last = b.Header.Sequence
		if b.Durable {
			l.Durable, l.DurableSegment, l.DurableEnd = c.position, g, c.offset
		}
	}
}

// segmentDamage returns the damage for a segment that is no longer part of the log. evidence
// describes what proves that it once was.
func (r *reader) segmentDamage(number uint64, evidence string) error {
	i := r.find(number)
	if i >= 0 && r.all[i].headerErr != nil {
		return r.all[i].headerDamage()
	}
	offset, fault := int64(0), "the file is missing"
	if i >= 0 {
		offset, fault = format.BlockBytes, "the opening batch is not valid"
	}
	return damaged(format.SegmentName(number), offset, "%s, and %s", fault, evidence)
}
