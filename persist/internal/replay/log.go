package replay

import (
	"errors"
	"fmt"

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
	// there. DurableSegment is the segment that contains this position, and DurableEnd is its
	// offset. DurableSegment is nil if nothing is proven.
	Durable        format.Position
	DurableSegment *Segment
	DurableEnd     int64
	// EndFile is nil if the log has none: it is empty, or its newest segment has version 1.
	EndFile *EndFile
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
	// First and Last are the sequence numbers of the first and the last batch, and End is the
	// offset after the last batch.
	First, Last uint64
	End         int64
}

// Damage describes damaged data in a file. Keys are the keys of the members whose records are in
// the damaged batch. Without keys, any member may be affected.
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
// A segment comes into effect, and thus becomes part of the log, with its first batch. That batch
// also repeats the last batch of the predecessor, if its durability is unproven. Until the first
// batch is complete, the predecessor is the newest segment.
func Read(fs vfs.FS, dir string, visit func(*Batch) error) (*Log, error) {
	r := &reader{fs: fs, bootID: fs.BootID(), log: &Log{Dir: dir}}
	ends := r.readEnd()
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
		if i == 0 && r.log.Missing != 0 { // its predecessor is gone, so it was in effect
			run.durable = max(run.durable, s.Header.End.Sequence+1)
		}
		if err := r.scan(&run); err != nil && !r.addFault(err) {
			return nil, err
		}
	}
	if len(r.log.Faults) > 0 { // the log may not have been read to its end
		return r.log, nil
	}
	if err := r.checkEnd(ends); err != nil && !r.addFault(err) {
		return nil, err
	}
	return r.log, nil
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
