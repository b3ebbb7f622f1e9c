package replay

import (
	"errors"
	"math"
	"slices"

	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

// A Layout describes which segments in a directory have the early layout. The zero value means that
// none do.
type Layout struct {
	// firstCurrent is the lowest number of a segment that may have the current layout.
	firstCurrent uint64
}

// IsEarly reports whether the log has the early layout.
func (l Layout) IsEarly() bool { return l.firstCurrent == math.MaxUint64 }

// IsEarlySegment reports whether a segment has the early layout. A crash at the end of a migration
// leaves unused early segments next to a log of the current layout.
func (l Layout) IsEarlySegment(number uint64) bool { return number < l.firstCurrent }

// DetectLayout distinguishes the layouts by their records, since both have version 1. It uses only
// batches with valid checksums, so damage cannot make one layout look like the other. It stops at
// the first record that proves the current layout, which is usually in the first batch.
//
// The error lists the failed reads that may hide such a record. The returned layout is then based
// on the readable parts.
func DetectLayout(fs vfs.FS, dir string) (Layout, error) {
	r := &reader{fs: fs, log: &Log{Dir: dir}}
	if err := r.readHeaders(); err != nil {
		return Layout{}, err
	}
	failures := slices.DeleteFunc(r.log.Faults, func(err error) bool {
		return !errors.Is(err, errUnreadable)
	})
	var found evidence
	for _, g := range r.all {
		before := found
		err := r.salvage(g, found.add)
		if errors.Is(err, errCurrentLayout) {
			return before.layout(g.Number), nil
		}
		failures = append(failures, err)
	}
	return found.layout(math.MaxUint64), errors.Join(failures...)
}

var errCurrentLayout = errors.New("the segment has the current layout")

// evidence records which kinds of records have been found that are valid in only one layout.
// Entries count only if no other record decides, because they consist mostly of the user's data.
type evidence struct{ earlyRecord, earlyEntry, currentEntry bool }

// add returns errCurrentLayout if the batch proves that layout.
func (e *evidence) add(b *Batch) error {
	for records := b.Payload; len(records) > 0; {
		r, rest, _ := format.Split(records) // the batch is verified
		records = rest
		switch early, current := r.Fits(); {
		case early == current:
		case r.Kind == format.KindEntry:
			e.earlyEntry, e.currentEntry = e.earlyEntry || early, e.currentEntry || current
		case current:
			return errCurrentLayout
		default:
			e.earlyRecord = true
		}
	}
	return nil
}

// layout returns the layout that the evidence indicates for the segments whose numbers are below
// before.
func (e evidence) layout(before uint64) Layout {
	if !e.currentEntry && e.earlyEntry || e.earlyRecord {
		return Layout{firstCurrent: before}
	}
	return Layout{}
}
