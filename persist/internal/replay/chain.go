package replay

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"example.com/raftactor/persist/internal/format"
)

// readHeaders reads the headers of all segments.
func (r *reader) readHeaders() error {
	names, err := r.fs.ReadDir(r.log.Dir)
	if err != nil {
		return fmt.Errorf("persist: listing the segments: %w", err)
	}
	l := r.log
	for _, name := range names {
		number, ok := format.ParseSegmentName(name)
		if !ok {
			continue
		}
		s := &Segment{Number: number, Name: name}
		l.Next = max(l.Next, number)
		if err := r.readHeader(s); r.addFault(err) {
			continue
		} else if err != nil {
			return err
		}
		l.Next = max(l.Next, s.Header.Segment, s.Header.Predecessor)
		r.all = append(r.all, s)
		switch id := s.Header.StoreID; {
		case id == 0: // invalid header
		case l.StoreID == 0:
			l.StoreID = id
		case id != l.StoreID:
			l.Faults = append(l.Faults,
				damaged(name, 0, "segment of another store: %016x, want %016x", id, l.StoreID))
		}
	}
	l.Next++
	slices.SortFunc(r.all, func(a, b *Segment) int { return cmp.Compare(a.Number, b.Number) })
	return nil
}

func (r *reader) readHeader(s *Segment) error {
	if err := r.open(s); err != nil {
		return err
	}
	defer r.file.close()
	s.Size = r.file.size
	var block [format.BlockBytes]byte
	n, err := r.file.ReadAt(block[:], 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return readError(r.file.name, int64(n), err)
	}
	s.Header, s.headerErr = format.ParseSegmentHeader(block[:n])
	switch {
	case errors.Is(s.headerErr, format.ErrVersion):
		return fmt.Errorf("%s: %w", r.file.name, s.headerErr)
	case s.headerErr != nil && n < format.BlockBytes:
		s.headerErr = errTooShort
	case s.headerErr == nil && s.Header.Segment != s.Number:
		s.headerErr = fmt.Errorf("the header is that of segment %d", s.Header.Segment)
	case s.headerErr == nil && s.Header.Predecessor >= s.Number:
		s.headerErr = fmt.Errorf("it names segment %d as the predecessor", s.Header.Predecessor)
	}
	return nil
}

// errTooShort always indicates damage, because a file has its full size before it gets a segment's
// name.
var errTooShort = errors.New("the file is shorter than a header")

func (r *reader) open(s *Segment) error {
	return r.file.open(r.fs, filepath.Join(r.log.Dir, s.Name))
}

// find returns the index of a segment in all, or -1.
func (r *reader) find(number uint64) int {
	return slices.IndexFunc(r.all, func(s *Segment) bool { return s.Number == number })
}

// findNewest returns the index of the newest segment that is in effect (part of the log), or -1.
// known is the position up to which newer segments prove that the log is durable.
func (r *reader) findNewest() (newest int, known format.Position) {
	for i, s := range slices.Backward(r.all) {
		if s.headerErr != nil {
			r.addFault(r.checkTornHeader(s))
			continue
		}
		if p := s.Header.Predecessor; p != 0 && r.find(p) < 0 {
			return i, known // the predecessor was removed, so this segment was in effect
		}
		run := scan{
			segment: s, end: known, durable: known.Sequence, newest: true,
			onBatch: func(*Batch) error { return errSegmentInUse },
		}
		if err := r.scan(&run); err != nil {
			if errors.Is(err, errUnreadable) {
				// Report the failed read as a fault. Otherwise Open would act on a guess, and a later Open that
				// can read the segment could not undo that.
				r.addFault(err)
			}
			return i, known
		}
		// The next older segment is not necessarily the predecessor. It may be a segment that
		// contains only an opening batch of unproven durability.
		known = s.Header.End
	}
	return -1, known
}

var errSegmentInUse = errors.New("the segment is in effect")

// checkTornHeader returns an error for a segment with an invalid header, unless an interrupted
// creation of the segment explains the header. An interrupted creation leaves no batch, because the
// first batch is written only after the header is durable. It may leave the header of an older
// segment whose file was reused.
func (r *reader) checkTornHeader(s *Segment) error {
	former := s.Header.Segment
	if errors.Is(s.headerErr, errTooShort) || former > s.Number || r.find(former) >= 0 {
		return s.headerDamage()
	}
	if err := r.open(s); err != nil {
		return err
	}
	defer r.file.close()
	found := false
	err := r.file.blocks(format.BlockBytes, func(_ int64, block []byte) bool {
		found = format.MayBeBatch(block, s.Number)
		return found
	})
	if found {
		return s.headerDamage()
	}
	return err
}

func (s *Segment) headerDamage() *Damage {
	return damaged(s.Name, 0, "the header of the segment is not valid: %v", s.headerErr)
}

// link follows the predecessors, from the newest segment in effect to the oldest one.
func (r *reader) link(newest int) {
	l := r.log
	for i := newest; i >= 0; {
		s := r.all[i]
		l.Newest = max(l.Newest, s.Number)
		if s.headerErr != nil {
			l.Faults, l.Missing = append(l.Faults, s.headerDamage()), s.Number
			break
		}
		l.Segments = append(l.Segments, s)
		if i = r.find(s.Header.Predecessor); i < 0 {
			l.Missing = s.Header.Predecessor
		}
	}
	slices.Reverse(l.Segments)
	for _, s := range r.all {
		if !slices.Contains(l.Segments, s) {
			l.Unused = append(l.Unused, s)
		}
	}
}
