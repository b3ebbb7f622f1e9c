package replay

import (
	"encoding/binary"
	"slices"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/node"
)

// recordLayout numbers the layout of a record, which /persist/FORMAT.md specifies. It must also
// change if a release gives equal results a different checksum. A record with an unknown number is
// ignored.
const recordLayout = 2

// layoutWithoutScheme is the layout of release 0.12. Its checksum counts as scheme zero, which is
// right for the state machines that still have that scheme. The others do not compare it.
const layoutWithoutScheme = 1

// A record describes the run of a member that has stopped.
type record struct {
	recordHeader
	// scheme identifies the way in which the run has computed Results.
	scheme uint32
	// skips lists the indices up to Through that the run was set to skip, in ascending order.
	skips []node.Index
}

type recordHeader struct {
	Layout uint8
	// Through and Term identify the entry up to which the run has applied the commands.
	Through node.Index
	Term    node.Term
	// ProvenAfter is the index after which the run was a witness: see [Testimony].
	ProvenAfter node.Index
	// Version is the version of the program.
	Version uint32
	// HasResults is false if the run has no checksum.
	HasResults bool
	Results    apply.ResultSum
}

func (r *record) encode() []byte {
	data, _ := binary.Append(nil, binary.LittleEndian, r.recordHeader) // fixed sizes never fail
	data = binary.LittleEndian.AppendUint32(data, r.scheme)
	data, _ = binary.Append(data, binary.LittleEndian, r.skips)
	return data
}

// decodeRecord returns the record in data, or the zero record.
func decodeRecord(data []byte) (r record) {
	length, err := binary.Decode(data, binary.LittleEndian, &r.recordHeader)
	if err != nil {
		return record{}
	}
	switch rest := data[length:]; {
	case r.Layout == recordLayout && len(rest) >= binary.Size(r.scheme):
		r.scheme = binary.LittleEndian.Uint32(rest)
		length += binary.Size(r.scheme)
	case r.Layout != layoutWithoutScheme:
		return record{}
	}
	r.skips = make([]node.Index, (len(data)-length)/binary.Size(r.Through))
	_, _ = binary.Decode(data[length:], binary.LittleEndian, r.skips) // data is long enough
	return r
}

// isOf reports whether a log contains the record's last entry, after its snapshot.
func (r *record) isOf(log node.Log) bool {
	if r.Through <= log.Snapshot().Index || r.Through > log.LastIndex() {
		return false
	}
	term, err := log.Term(r.Through)
	return err == nil && term == r.Term
}

// isComparable reports whether a run from a snapshot, with a version and a list of indices to skip,
// must get the recorded results.
func (r *record) isComparable(snapshot node.Index, version uint32, skips []node.Index) bool {
	return r.HasResults && r.Results.Snapshot == snapshot &&
		r.Version == version && slices.Equal(r.skips, skipsIn(skips, snapshot, r.Through))
}

// skipsIn returns the indices in the range (after, through], in ascending order and each once.
func skipsIn(skips []node.Index, after, through node.Index) []node.Index {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(skips))),
		func(index node.Index) bool { return index <= after || index > through })
}
