package replay

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

// A Log is the log of a store as found on disk.
type Log struct {
	// Dir is the directory.
	Dir string
	// Segments are the files of the log, oldest first. Unused are the other segment files: a store
	// removes them when it opens.
	Segments, Unused []*Segment
	// Newest is the number of the newest segment in effect, or 0.
	Newest uint64
	// Missing is the number of the segment before the first one if its file is gone, or else 0.
	Missing uint64
	// Next is a number that no segment has ever had.
	Next uint64
	// StoreID is zero if there is no segment.
	StoreID uint64
	// Durable is the newest position that later writes prove to be durable. A new segment continues
	// there. DurableSegment has it, up to the offset DurableEnd. It is nil if nothing is proven.
	Durable        format.Position
	DurableSegment *Segment
	DurableEnd     int64
	// Tail is the dropped end of the log, or nil.
	Tail *Tail
	// Batches and Bytes count the batches and bytes that were read.
	Batches, Bytes int64
	// Faults are the places that are damaged, each a [*Damage], or unreadable, in the order of
	// reading. Reading continues with the next segment.
	Faults []error
}

// A Segment is one segment file.
type Segment struct {
	Number uint64
	Name   string // in the directory
	Size   int64  // of the file
	Header format.SegmentHeader
	// headerErr is the reason why the header is invalid, or nil.
	headerErr error
	// First and Last are the sequences of the first and the last batch, and End is the offset after
	// it.
	First, Last uint64
	End         int64
}

// Damage describes damaged data in a file. Keys are those of the members whose records are in the
// damaged batch. Without keys, any member may be affected.
type Damage struct {
	File   string
	Offset int64
	Detail string
	Keys   []node.Incarnation
}

func damaged(file string, offset int64, text string, args ...any) *Damage {
	return &Damage{File: file, Offset: offset, Detail: fmt.Sprintf(text, args...)}
}

func (d *Damage) Error() string {
	return fmt.Sprintf("persist: %s is damaged at offset %d: %s", d.File, d.Offset, d.Detail)
}

// A reader reads the log in a directory.
type reader struct {
	fs     vfs.FS
	bootID string
	log    *Log
	all    []*Segment // by number
	file   readAhead
}

// Read reads the log in a directory, and calls visit with each batch in order. It changes nothing.
// A [*Damage] from visit is treated like one that Read finds itself; any other error ends reading.
//
// A segment comes into effect with its first batch, which also repeats the batch in doubt at the
// end of its predecessor. Until the first batch is whole, the predecessor is the newest segment.
func Read(fs vfs.FS, dir string, visit func(*Batch) error) (*Log, error) {
	r := &reader{fs: fs, bootID: fs.BootID(), log: &Log{Dir: dir}}
	if err := r.readHeaders(); err != nil {
		return nil, err
	}
	newest, known := r.findNewest()
	r.link(newest)
	for i, s := range r.log.Segments {
		run := scan{segment: s, end: known, newest: i == len(r.log.Segments)-1, onBatch: visit}
		if !run.newest {
			run.end = r.log.Segments[i+1].Header.End
		}
		run.durable = run.end.Sequence
		if i == 0 && r.log.Missing != 0 { // it was in effect
			run.durable = max(run.durable, s.Header.End.Sequence+1)
		}
		if err := r.scan(&run); err != nil && !r.addFault(err) {
			return nil, err
		}
	}
	return r.log, nil
}

// Salvage calls visit with every whole batch in a directory in order, also after damage.
func Salvage(fs vfs.FS, dir string, visit func(*Batch) error) error {
	r := &reader{fs: fs, log: &Log{Dir: dir}}
	if err := r.readHeaders(); err != nil {
		return err
	}
	for _, g := range r.all {
		if err := r.salvage(g, visit); err != nil {
			return err
		}
	}
	return nil
}

// salvage calls visit with every whole batch of a segment.
func (r *reader) salvage(g *Segment, visit func(*Batch) error) (err error) {
	if g.headerErr != nil {
		return nil
	}
	if err := r.open(g); err != nil {
		return err
	}
	defer r.file.close()
	failed := r.file.blocks(format.BlockBytes, func(offset int64, block []byte) bool {
		c, b := cursor{segment: g, file: &r.file, offset: offset}, Batch{}
		h, _, invalid := c.header(block, offset)
		if invalid != nil {
			return false
		}
		c.position = format.Position{Sequence: h.Durable, Chain: h.Previous}
		if _, err = c.next(&b); b.Segment != nil && b.successor() == 0 {
			err = visit(&b)
		}
		return err != nil
	})
	return cmp.Or(err, failed)
}

// addFault records damage and failed reads. It reports false for other errors.
func (r *reader) addFault(err error) bool {
	damage := (*Damage)(nil)
	if !errors.As(err, &damage) && !errors.Is(err, errUnreadable) {
		return false
	}
	r.log.Faults = append(r.log.Faults, err)
	return true
}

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

// errTooShort is always damage: a file has its full size before it gets a segment's name.
var errTooShort = errors.New("the file is shorter than a header")

func (r *reader) open(s *Segment) error {
	return r.file.open(r.fs, filepath.Join(r.log.Dir, s.Name))
}

// find returns the index of a segment in all, or -1.
func (r *reader) find(number uint64) int {
	return slices.IndexFunc(r.all, func(s *Segment) bool { return s.Number == number })
}

// findNewest returns the index of the newest segment in effect, or -1. Newer segments prove that
// the log is durable up to known.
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
				// Open may read it next time, but it could not undo this conclusion.
				r.addFault(err)
			}
			return i, known
		}
		// The next older segment may not be the predecessor, but a segment with nothing but an
		// opening batch in doubt.
		known = s.Header.End
	}
	return -1, known
}

var errSegmentInUse = errors.New("the segment is in effect")

// checkTornHeader returns an error unless the creation of a segment was interrupted. That leaves no
// batch, since the first one is written after the header is durable. It may leave the header of an
// older segment whose file was reused.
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
