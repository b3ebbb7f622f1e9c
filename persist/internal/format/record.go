package format

import (
	"encoding/binary"
	"errors"
	"fmt"

	"example.com/raftactor/node"
)

// Kind is the kind of a record.
type Kind uint8

// The kinds of records.
const (
	// KindMember names the member of a key. It is the first record of each key.
	KindMember Kind = iota + 1
	// KindEntry appends an entry.
	KindEntry
	// KindTruncate removes the entries from an index on.
	KindTruncate
	// KindHardState replaces the hard state.
	KindHardState
	// KindCommit is the commit index.
	KindCommit
	// KindFounders is the configuration with which the member has founded its group.
	KindFounders
	// KindCompact replaces the snapshot, and releases entries that it covers.
	KindCompact
	// KindInstall replaces the snapshot, and removes all entries.
	KindInstall
	// KindDelete deletes the member. Its key is never used again.
	KindDelete
	// KindCluster is the cluster of the store. Its key is zero.
	KindCluster
	// KindCheckpoint is the extent of a member's log at the start of a segment.
	KindCheckpoint
	// KindIncarnation replaces the member's incarnation. The key stays.
	KindIncarnation
	// KindSuccessor names the next segment. It is the last record of a segment. Its key is zero.
	KindSuccessor
	// KindCopy begins copies of entries, which follow as records of [KindEntry].
	KindCopy
)

// kindNames are the names of the kinds, in order.
var kindNames = [...]string{
	"", "member", "entry", "truncate", "hard-state", "commit", "founding", "compact", "install",
	"delete", "cluster", "checkpoint", "incarnation", "successor", "copy",
}

func (k Kind) String() string {
	if int(k) < len(kindNames) && kindNames[k] != "" {
		return kindNames[k]
	}
	return fmt.Sprintf("kind(%d)", uint8(k))
}

// RecordHeaderBytes is the length of a record before its body, and EntryHeaderBytes is the length
// of an entry record's body before the entry's data.
const (
	RecordHeaderBytes = 20
	EntryHeaderBytes  = 25
)

// ErrRecord is the error for a record with a valid checksum and an invalid body.
var ErrRecord = errors.New("invalid record")

// A Record is one record of a batch.
type Record struct {
	Kind Kind
	// Key is the first incarnation of the member, or zero for records of the store.
	Key node.Incarnation
	// Body aliases the parsed data.
	Body []byte
	// IsEarly makes the methods parse the body in the early layout. The caller sets it.
	IsEarly bool
}

// Member is the body of a [KindMember].
type Member struct {
	Group string
	ID    node.ID
}

func (m Member) String() string { return fmt.Sprintf("%s/%d", m.Group, m.ID) }

// Checkpoint is the body of a [KindCheckpoint].
type Checkpoint struct {
	// Through and ThroughTerm are the index and the term of the last released entry.
	Through     node.Index
	ThroughTerm node.Term
	// Last is the index of the last entry.
	Last     node.Index
	Snapshot node.SnapshotMeta
}

// Copy is the body of a [KindCopy].
type Copy struct {
	// First is the index of the next entry record. Last is the index of the last entry to be
	// copied, which may be in a later batch.
	First, Last node.Index
}

// Compaction is the body of a [KindCompact].
type Compaction struct {
	// Through and ThroughTerm are the index and the term of the last released entry.
	Through     node.Index
	ThroughTerm node.Term
	Snapshot    node.SnapshotMeta
}

// begin appends the header of a record and the numbers with which its body begins. [finish]
// completes it.
func begin(b []byte, kind Kind, key node.Incarnation, numbers ...uint64) []byte {
	b = append(b, 0, 0, 0, 0, 0, 0, 0, 0, byte(kind), 0, 0, 0)
	b = binary.LittleEndian.AppendUint64(b, uint64(key))
	for _, n := range numbers {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	return b
}

// finish sets the length and the checksum of a record.
func finish(b []byte, start int) []byte {
	binary.LittleEndian.PutUint32(b[start+4:], uint32(len(b)-start-RecordHeaderBytes))
	binary.LittleEndian.PutUint32(b[start:], Checksum(b[start+4:]))
	return b
}

// AppendMember appends a record.
func AppendMember(b []byte, key node.Incarnation, m Member) []byte {
	return finish(append(begin(b, KindMember, key, uint64(m.ID)), m.Group...), len(b))
}

// AppendEntry appends a record.
func AppendEntry(b []byte, key node.Incarnation, e *node.Entry) []byte {
	start := len(b)
	b = append(begin(b, KindEntry, key, uint64(e.Index), uint64(e.Term), uint64(e.Time)),
		byte(e.Kind))
	return finish(append(b, e.Data...), start)
}

// AppendTruncate appends a record.
func AppendTruncate(b []byte, key node.Incarnation, from node.Index) []byte {
	return finish(begin(b, KindTruncate, key, uint64(from)), len(b))
}

// AppendHardState appends a record.
func AppendHardState(b []byte, key node.Incarnation, s node.HardState) []byte {
	numbers := [...]uint64{uint64(s.Term), uint64(s.Vote), uint64(s.VoteIncarnation)}
	return finish(begin(b, KindHardState, key, numbers[:]...), len(b))
}

// AppendCommit appends a record.
func AppendCommit(b []byte, key node.Incarnation, commit node.Index) []byte {
	return finish(begin(b, KindCommit, key, uint64(commit)), len(b))
}

// AppendIncarnation appends a record.
func AppendIncarnation(b []byte, key, incarnation node.Incarnation) []byte {
	return finish(begin(b, KindIncarnation, key, uint64(incarnation)), len(b))
}

// AppendFounders appends a record.
func AppendFounders(b []byte, key node.Incarnation, c node.Configuration) []byte {
	return finish(appendConfiguration(begin(b, KindFounders, key), c), len(b))
}

// AppendCompact appends a record. The handle of the snapshot is a string.
func AppendCompact(b []byte, key node.Incarnation, c Compaction) []byte {
	numbers := begin(b, KindCompact, key, uint64(c.Through), uint64(c.ThroughTerm))
	return finish(appendSnapshot(numbers, c.Snapshot), len(b))
}

// AppendInstall appends a record. The handle of the snapshot is a string.
func AppendInstall(b []byte, key node.Incarnation, meta node.SnapshotMeta) []byte {
	return finish(appendSnapshot(begin(b, KindInstall, key), meta), len(b))
}

// AppendDelete appends a record.
func AppendDelete(b []byte, key node.Incarnation) []byte {
	return finish(begin(b, KindDelete, key), len(b))
}

// AppendCluster appends a record.
func AppendCluster(b []byte, cluster string) []byte {
	return finish(append(begin(b, KindCluster, 0), cluster...), len(b))
}

// AppendCopy appends a record.
func AppendCopy(b []byte, key node.Incarnation, c Copy) []byte {
	return finish(begin(b, KindCopy, key, uint64(c.First), uint64(c.Last)), len(b))
}

// AppendSuccessor appends a record.
func AppendSuccessor(b []byte, segment uint64) []byte {
	return finish(begin(b, KindSuccessor, 0, segment), len(b))
}

// AppendCheckpoint appends a record. The handle of the snapshot is a string.
func AppendCheckpoint(b []byte, key node.Incarnation, c Checkpoint) []byte {
	numbers := [...]uint64{uint64(c.Through), uint64(c.ThroughTerm), uint64(c.Last)}
	return finish(appendSnapshot(begin(b, KindCheckpoint, key, numbers[:]...), c.Snapshot), len(b))
}

// appendSnapshot appends only a zero index if there is no snapshot.
func appendSnapshot(b []byte, meta node.SnapshotMeta) []byte {
	b = binary.LittleEndian.AppendUint64(b, uint64(meta.Index))
	if meta.Index == 0 {
		return b
	}
	handle, _ := meta.Handle.(string)
	b = binary.LittleEndian.AppendUint64(b, uint64(meta.Term))
	b = binary.LittleEndian.AppendUint64(b, uint64(meta.Time))
	b = binary.LittleEndian.AppendUint64(b, uint64(meta.ConfigurationIndex))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(handle)))
	return appendConfiguration(append(b, handle...), meta.Configuration)
}

// appendConfiguration appends nothing for a configuration without members, which is invalid
// otherwise.
func appendConfiguration(b []byte, c node.Configuration) []byte {
	if len(c.Members) == 0 {
		return b
	}
	return append(b, c.Encode()...)
}
