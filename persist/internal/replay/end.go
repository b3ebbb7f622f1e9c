package replay

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/raftactor/persist/internal/format"
)

// LostLog is the file name in the [Damage] of a store without segments.
const LostLog = "*" + format.SegmentSuffix

// An EndFile is the end file of a log, as found on disk.
type EndFile struct {
	// End is the newest valid record.
	End format.End
	// IsFirstValid reports whether the file's first block is valid. Recovery falls back on that
	// block if a power loss has torn the second one.
	IsFirstValid bool
}

// endRecords are the valid records in an end file, regardless of their store id.
type endRecords struct {
	// first contains the record of the first block, and copies contains the records of the second
	// block.
	first, copies []format.End
	// err is the reason why the file could not be read, or nil.
	err error
}

// readEnd reads the end file. It is read before the log, so that the log of a store in use is at
// least as new as the end file.
func (r *reader) readEnd() (found endRecords) {
	name := filepath.Join(r.log.Dir, format.EndName)
	if found.err = r.file.open(r.fs, name); found.err != nil {
		return found
	}
	defer r.file.close()
	content, err := r.file.bytes(0, format.EndFileBytes)
	found.err = err
	parse := func(valid []format.End, offset int) []format.End {
		end, err := format.ParseEnd(content[min(offset, len(content)):])
		if errors.Is(err, format.ErrVersion) {
			found.err = fmt.Errorf("%s: %w", name, err)
		}
		if err != nil {
			return valid
		}
		return append(valid, end)
	}
	found.first = parse(nil, 0)
	found.copies = parse(parse(nil, format.EndOffset), format.EndOffset+format.EndCopyBytes)
	return found
}

// checkEnd returns a [*Damage] unless the end file proves that the log is complete. Zeros or other
// bytes over the newest batches look like the unused rest of a segment, so the log alone cannot
// prove that.
func (r *reader) checkEnd(found endRecords) error {
	l := r.log
	if len(l.Segments) == 0 {
		return r.checkNoLog(found)
	}
	newest := l.Segments[len(l.Segments)-1]
	switch {
	case !newest.Header.HasEndFile:
		return nil
	case errors.Is(found.err, fs.ErrNotExist):
		return damaged(format.EndName, 0, "the file is missing, so the log may lack its end")
	case found.err != nil:
		return found.err
	}
	_, isFirstValid := newestEnd(found.first, l.StoreID)
	end, isValid := newestEnd(found.copies, l.StoreID)
	mayBeTorn := isFirstValid && (r.bootID == "" || r.bootID != newest.Header.BootID)
	if !isValid && !mayBeTorn {
		return damaged(format.EndName, format.EndOffset,
			"it has no valid record of this store, so the log may lack its end")
	}
	l.EndFile = &EndFile{End: end, IsFirstValid: isFirstValid}
	switch {
	case end.Segment > newest.Number:
		return r.lostSegmentDamage(end)
	case end.Sequence > newest.Last:
		l.Tail = nil // the tail was durable, so it is damaged and not torn
		return damaged(newest.Name, newest.End, "batch %d is not valid; it was durable, since %s "+
			"records batch %d", newest.Last+1, format.EndName, end.Sequence)
	}
	return nil
}

// checkNoLog returns a [*Damage] if no segment is in effect, but the end file shows that there was
// a log. An end file without a valid record stems from an interrupted creation of the store.
func (r *reader) checkNoLog(found endRecords) error {
	if found.err != nil && !errors.Is(found.err, fs.ErrNotExist) {
		return found.err
	}
	for _, end := range found.copies {
		if end.Sequence > 0 {
			return r.lostSegmentDamage(end)
		}
	}
	return nil
}

// lostSegmentDamage reports that the segment that the end file names is no longer in effect.
func (r *reader) lostSegmentDamage(end format.End) error {
	r.log.Tail = nil // the tail was durable, so it is damaged and not torn
	evidence := fmt.Sprintf("%s records batch %d in segment %d", format.EndName, end.Sequence,
		end.Segment)
	if r.find(end.Segment) < 0 && len(r.log.Segments) == 0 {
		return damaged(LostLog, 0, "there is no log, and %s", evidence)
	}
	return r.segmentDamage(end.Segment, evidence)
}

// newestEnd returns the newest record of a store, and reports whether there is one. If there is
// none, the result names no batch.
func newestEnd(records []format.End, storeID uint64) (newest format.End, isFound bool) {
	newest.StoreID = storeID
	for _, end := range records {
		if end.StoreID == storeID && end.Sequence >= newest.Sequence {
			newest, isFound = end, true
		}
	}
	return newest, isFound
}
