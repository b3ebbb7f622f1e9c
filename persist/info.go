package persist

import (
	"time"

	"example.com/raftactor/node"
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
	// Damage lists the first damage in each segment, and the damaged snapshots, in the order in
	// which they were read.
	Damage []*DamageError
	// Unreadable are the errors of failed reads.
	Unreadable []error
	// keys contains the first incarnation of each member.
	keys []node.Incarnation
}

// OK reports whether nothing is damaged or unreadable. A torn tail is not damage, because it was
// never acknowledged.
func (i *Inspection) OK() bool { return len(i.Damage) == 0 && len(i.Unreadable) == 0 }

// SegmentInfo describes a segment.
type SegmentInfo struct {
	Number uint64
	// File is the name, and Bytes the size of the file.
	File  string
	Bytes int64
	// Used is the part with data, including header and padding.
	Used int64
	// First and Last are the sequence numbers of its first and last batch, or zero.
	First, Last uint64
	// BootID is the boot id of the host when the segment was started.
	BootID string
	// Unused reports that the segment is not part of the log. The next [Open] removes it.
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
	// newest entry that the member has ever stored.
	LastTerm node.Term
	Time     time.Time
	// Commit is the last recorded commit index.
	Commit node.Index
	// Configuration is the newest configuration, which may not be committed.
	Configuration node.Configuration
	// Founders lists the initial members with which the log began, if it has not joined a group.
	Founders node.Configuration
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
	// Member is the member that needs the snapshot, or nil. The next [Open] removes snapshots that
	// no member needs.
	Member *MemberName
	// Compressed reports whether the state is compressed. It is false for an incomplete file.
	Compressed bool
}

// RecordInfo describes a record of the log.
type RecordInfo struct {
	// File, Segment and Offset are the position of the record, and Sequence is the sequence number
	// of its batch.
	File     string
	Segment  uint64
	Offset   int64
	Sequence uint64
	// Kind is the kind of the record: entry, truncate, hard-state and so on.
	Kind string
	// Member is the member of the record, or zero for records of the store. Incarnation is the
	// member's first incarnation.
	Member      MemberName
	Incarnation node.Incarnation
	// Index and Term identify the entry, the boundary of the truncation or compaction, or the
	// snapshot that the record describes. They are zero for other records.
	Index node.Index
	Term  node.Term
	// Bytes is the length of the record's body, or, for an entry, the length of its data.
	Bytes int
	// Entry is the content of an entry record. Its data is valid only during the visit.
	Entry node.Entry
	// Detail gives further information for some kinds of record.
	Detail string
}
