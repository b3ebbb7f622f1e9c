package persist

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay"
	"example.com/raftactor/persist/internal/snapshot"
	"example.com/raftactor/persist/internal/vfs"
)

// Inspect reads the directory of a store and reports its content. It takes no lock and changes
// nothing. It also works on a copy, on a damaged store, and on a store that is in use. In the last
// case, the batch that is being written may look like a torn tail.
//
// Whether a tail counts as torn or as damaged depends on whether the host has rebooted since the
// write, so the result is more precise on the store's own host.
func Inspect(dir string) (*Inspection, error) { return inspect(vfs.ForTools(dir), dir) }

// inspect reads a store a second time if it finds faults, and reports only the faults that both
// passes find. A store in use may show spurious faults in segments that were released during the
// read, but not the same ones twice.
func inspect(fs vfs.FS, dir string) (*Inspection, error) {
	first, err := inspectOnce(fs, dir, nil)
	if err != nil || first.OK() {
		return first, err
	}
	i, err := inspectOnce(fs, dir, nil)
	if err != nil {
		return nil, err
	}
	i.Damage = common(first.Damage, i.Damage)
	i.Unreadable = common(first.Unreadable, i.Unreadable)
	return i, nil
}

// common returns the errors of b that are in a, too.
func common[E error](a, b []E) []E {
	return slices.DeleteFunc(b, func(err E) bool {
		return !slices.ContainsFunc(a, func(other E) bool { return other.Error() == err.Error() })
	})
}

// Dump is like [Inspect], but also calls visit with each record of the log, in order. An error from
// visit ends the dump. The concurrent changes of a running store may look like damage.
func Dump(dir string, visit func(*RecordInfo) error) (*Inspection, error) {
	return inspectOnce(vfs.ForTools(dir), dir, visit)
}

func inspectOnce(fs vfs.FS, dir string, visit func(*RecordInfo) error) (*Inspection, error) {
	dir = filepath.Clean(dir)
	i, members := &Inspection{Dir: dir}, newRecoveredMembers()
	recordBytes := map[node.Incarnation]int64{}
	members.onRecord = func(r format.Record, b *replay.Batch, offset int64) error {
		i.Records++
		recordBytes[r.Key] += int64(format.RecordHeaderBytes + len(r.Body))
		if visit == nil {
			return nil
		}
		return visit(newRecordInfo(r, b, offset, members.names[r.Key]))
	}
	layout, unreadable := replay.DetectLayout(fs, dir)
	log, err := members.read(fs, dir, layout.IsEarly())
	if err != nil {
		return nil, err
	}
	snapshots := snapshot.NewDir(fs, filepath.Join(dir, snapshotsDir), log.StoreID, nil)
	for _, err := range members.faults(log, snapshots, true) {
		if d := (*DamageError)(nil); errors.As(err, &d) {
			i.Damage = append(i.Damage, d)
		} else {
			i.Unreadable = append(i.Unreadable, err)
		}
	}
	if unreadable != nil && len(i.Unreadable) == 0 { // otherwise it was reported above
		i.Unreadable = append(i.Unreadable, unreadable)
	}
	if log.Next == 1 && i.OK() {
		return nil, fmt.Errorf("%w: %s has no segments of a log", ErrNoStore, dir)
	}
	i.StoreID, i.Cluster = log.StoreID, members.state(0).cluster
	i.Batches, i.Bytes, i.Tail = log.Batches, log.Bytes, log.Tail
	for _, g := range log.Segments {
		i.Segments = append(i.Segments, SegmentInfo{
			Number: g.Number, File: g.Name, Bytes: g.Size, Used: g.End, First: g.First,
			Last: g.Last, BootID: g.Header.BootID,
		})
	}
	for _, g := range log.Unused {
		info := SegmentInfo{Number: g.Number, File: g.Name, Bytes: g.Size, Unused: true}
		i.Segments = append(i.Segments, info)
	}
	slices.SortFunc(i.Segments, func(a, b SegmentInfo) int {
		return cmp.Compare(a.Number, b.Number)
	})
	names, err := snapshots.List()
	if err != nil {
		i.Unreadable = append(i.Unreadable, err)
	}
	for _, name := range names {
		bytes := fileBytes(fs, filepath.Join(dir, snapshotsDir, name))
		i.Snapshots = append(i.Snapshots, SnapshotInfo{
			File: name, Bytes: bytes, Compressed: snapshots.IsCompressed(name),
		})
	}
	for _, m := range members.sorted() {
		info := m.info()
		info.Bytes = recordBytes[m.key]
		i.Members = append(i.Members, info)
		i.keys = append(i.keys, m.key)
		if n := slices.Index(names, info.SnapshotFile); n >= 0 {
			i.Snapshots[n].Member = &m.name
		}
	}
	return i, nil
}

// info describes a member, apart from its Bytes.
func (s *state) info() MemberInfo {
	file, _ := s.snapshot.Handle.(string)
	return MemberInfo{
		MemberName: s.name, Incarnation: s.incarnation, Term: s.hard.Term, Vote: s.hard.Vote,
		First: s.compactedIndex + 1, Last: s.last, LastTerm: s.lastTerm(),
		Time: time.Unix(0, s.time), Commit: s.commit, Configuration: s.configuration(),
		Snapshot: s.snapshot.Index, SnapshotFile: file, Founders: s.founders,
	}
}

func newRecordInfo(r format.Record, b *replay.Batch, offset int64, member MemberName) *RecordInfo {
	index, term, detail, _ := r.Summarize() // it was applied, so it is valid
	info := &RecordInfo{
		File: b.Segment.Name, Segment: b.Segment.Number, Offset: offset,
		Sequence: b.Header.Sequence, Kind: r.KindName(), Member: member, Incarnation: r.Key,
		Index: index, Term: term, Bytes: len(r.Body), Detail: detail,
	}
	if r.Kind == format.KindEntry {
		info.Entry, _ = r.Entry()
		info.Bytes = len(info.Entry.Data)
	}
	return info
}

// fileBytes returns the size of a file, or 0 if it is gone.
func fileBytes(fs vfs.FS, name string) int64 {
	f, err := fs.Open(name)
	if err != nil {
		return 0
	}
	defer f.Close()
	size, _ := f.Size()
	return size
}
