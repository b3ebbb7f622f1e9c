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

// An Inspection describes the directory of a store.
type Inspection struct {
	Dir     string
	StoreID uint64
	// Cluster is the cluster of the store, or empty.
	Cluster string
	// Segments are ordered by number, Members and Snapshots by name.
	Segments  []SegmentInfo
	Members   []MemberInfo
	Snapshots []SnapshotInfo
	// Batches, Records and Bytes count the data that was read from the log.
	Batches, Records, Bytes int64
	// Tail is the incomplete end of the log, or nil.
	Tail *TailInfo
	// Damage has the first damage of each segment, and damaged snapshots, in the order of reading.
	Damage []*DamageError
	// Unreadable are the errors of failed reads.
	Unreadable []error
}

// OK reports whether nothing is damaged or unreadable. A torn tail is no damage: it was never
// acknowledged.
func (i *Inspection) OK() bool { return len(i.Damage) == 0 && len(i.Unreadable) == 0 }

// SegmentInfo describes a segment.
type SegmentInfo struct {
	Number uint64
	// File is the name, and Bytes the size of the file.
	File  string
	Bytes int64
	// Used is the part with data, including header and padding.
	Used int64
	// First and Last are the sequences of its first and last batch, or zero.
	First, Last uint64
	// BootID is the boot id of the machine when the segment was started.
	BootID string
	// Unused reports that the segment is not part of the log. The next store removes it.
	Unused bool
}

// MemberInfo describes a member, as recorded in the log.
type MemberInfo struct {
	MemberName
	Incarnation node.Incarnation
	Term        node.Term
	// Vote is the candidate that it has voted for in the term, or zero.
	Vote node.ID
	// First and Last are the first and the last entry. Without entries, First is Last+1.
	First, Last node.Index
	// LastTerm is the term of the last entry. Time is the leader's clock when it proposed the
	// newest entry that the member has had.
	LastTerm node.Term
	Time     time.Time
	// Commit is the last recorded commit index.
	Commit node.Index
	// Configuration is the newest one, which may not be committed.
	Configuration node.Configuration
	// Snapshot is the index of the newest snapshot, or zero, and SnapshotFile its name.
	Snapshot     node.Index
	SnapshotFile string
	// Bytes is the length of its records in the log.
	Bytes int64
}

// SnapshotInfo describes a file in the directory of snapshots.
type SnapshotInfo struct {
	File  string
	Bytes int64
	// Member is the member that needs the snapshot, or nil. The next store removes the others.
	Member *MemberName
}

// RecordInfo describes a record of the log.
type RecordInfo struct {
	// File, Segment and Offset are the position of the record, and Sequence is that of its batch.
	File     string
	Segment  uint64
	Offset   int64
	Sequence uint64
	// Kind is the kind of the record: entry, truncate, hard-state and so on.
	Kind string
	// Member is the member of the record, or zero for records of the store. Incarnation is its
	// first one.
	Member      MemberName
	Incarnation node.Incarnation
	// Index and Term are those of an entry, of the end of a truncation or a release, or of a
	// snapshot, or zero.
	Index node.Index
	Term  node.Term
	// Bytes is the length of the record's body, or for an entry that of its data.
	Bytes int
	// Entry is the content of an entry record. Its data is valid only during the visit.
	Entry node.Entry
	// Detail has more about some kinds.
	Detail string
}

// Inspect reads the directory of a store and reports its content. It takes no lock and changes
// nothing. It also works on a copy, on a damaged store, and on one that is in use. Then the batch
// that is being written may look like a torn tail.
//
// Whether a tail is torn or damaged depends on whether the machine has been restarted, so the
// result is more precise on the machine of the store.
func Inspect(dir string) (*Inspection, error) { return inspect(vfs.OS{}, dir) }

// inspect reads a store with faults twice: those of a store in use are elsewhere the second time,
// since they come from segments that were released meanwhile.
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

// Dump is Inspect, and calls visit with all records of the log in order. An error of visit ends it.
// What a running store does meanwhile may look like damage.
func Dump(dir string, visit func(*RecordInfo) error) (*Inspection, error) {
	return inspectOnce(vfs.OS{}, dir, visit)
}

// Salvage calls visit with the records of all intact batches in order, also after damage, and gap
// where batches are missing. Only records of the kind member have a Member. The Index of a
// checkpoint is that of the last released entry. It changes nothing.
func Salvage(dir string, gap func(), visit func(*RecordInfo) error) error {
	layout, _ := replay.DetectLayout(vfs.OS{}, dir) // the readable parts decide
	var chain uint32
	return replay.Salvage(vfs.OS{}, dir, func(b *replay.Batch) (err error) {
		if b.Header.Previous != chain {
			gap()
		}
		chain = b.Chain
		end := b.Offset + format.BatchHeaderBytes + int64(len(b.Payload))
		for records := b.Payload; len(records) > 0 && err == nil; {
			r, rest, _ := format.Split(records) // the batch is verified
			r.IsEarly = layout.IsEarlySegment(b.Segment.Number)
			info := newRecordInfo(r, b, end-int64(len(records)), MemberName{})
			switch r.Kind {
			case format.KindMember:
				info.Member, _ = r.Member()
			case format.KindCheckpoint:
				c, _ := r.Checkpoint()
				info.Index = c.Through
			}
			records, err = rest, visit(info)
			if index, ok := r.EarlyCommit(); ok && err == nil {
				commit := *info
				commit.Kind, commit.Index = format.KindCommit.String(), index
				commit.Term, commit.Detail = 0, ""
				err = visit(&commit)
			}
		}
		return err
	})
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
		i.Snapshots = append(i.Snapshots, SnapshotInfo{File: name, Bytes: bytes})
	}
	for _, m := range members.sorted() {
		file, _ := m.snapshot.Handle.(string)
		i.Members = append(i.Members, MemberInfo{
			MemberName: m.name, Incarnation: m.incarnation, Term: m.hard.Term, Vote: m.hard.Vote,
			First: m.compactedIndex + 1, Last: m.last, LastTerm: m.lastTerm(),
			Time: time.Unix(0, m.time), Commit: m.commit, Configuration: m.configuration(),
			Snapshot: m.snapshot.Index, SnapshotFile: file, Bytes: recordBytes[m.key],
		})
		if n := slices.Index(names, file); n >= 0 {
			i.Snapshots[n].Member = &m.name
		}
	}
	return i, nil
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
