package session

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"example.com/raftactor/node"
)

// SuppressedIndices lists the commands in the log that the state machine has not applied, because
// they are duplicates, belong to an unknown session, or were skipped. Subscribers do not receive
// them. An entry does not show whether it is a duplicate, so each index is kept as long as its
// entry is in the log.
type SuppressedIndices struct {
	// From is the first index from which the list is complete.
	From    node.Index
	indices []node.Index // in ascending order
	// IdleFrom is used only for snapshots: the state machine has received no command from this
	// index to the snapshot's end. It is zero if the last entry may be a command.
	IdleFrom node.Index
}

// Add adds an index above all others.
func (s *SuppressedIndices) Add(i node.Index) { s.indices = append(s.indices, i) }

// Len returns the number of indices.
func (s *SuppressedIndices) Len() int { return len(s.indices) }

// Contains reports whether the list has an index.
func (s *SuppressedIndices) Contains(i node.Index) bool { return len(s.Between(i, i+1)) > 0 }

// DropBefore drops the indices below first.
func (s *SuppressedIndices) DropBefore(first node.Index) {
	if first > s.From {
		s.From, s.indices = first, slices.Clone(s.Between(first, math.MaxUint64))
	}
}

// Between returns the indices in the range [lo, hi). The caller may keep the slice.
func (s *SuppressedIndices) Between(lo, hi node.Index) []node.Index {
	i, _ := slices.BinarySearch(s.indices, lo)
	j, _ := slices.BinarySearch(s.indices, hi)
	return s.indices[i:max(i, j):max(i, j)]
}

// Earlier releases reject a table with any additional field. So IdleFrom is encoded as an element
// of the list, and is marked by padding at the end of its varint, as in nildetail.go. Earlier
// releases take it for one more index that the state machine has not applied, which is true, and
// write it again without the padding.
const (
	idlePadding           = 1
	idleSuppressedPadding = 2 // the index also belongs to the list
)

func (s *SuppressedIndices) encode(b []byte) []byte {
	indices, padding := s.indices, idleSuppressedPadding
	if k, exists := slices.BinarySearch(indices, s.IdleFrom); !exists && s.canMarkIdle() {
		indices, padding = slices.Insert(slices.Clone(indices), k, s.IdleFrom), idlePadding
	}
	b = binary.AppendUvarint(b, uint64(s.From))
	b = binary.AppendUvarint(b, uint64(len(indices)))
	last := node.Index(0)
	for _, i := range indices {
		b = binary.AppendUvarint(b, uint64(i-last))
		if last = i; i == s.IdleFrom && s.canMarkIdle() {
			for range padding {
				b[len(b)-1] |= 0x80
				b = append(b, 0)
			}
		}
	}
	return b
}

// canMarkIdle reports whether IdleFrom is set, and its varint is short enough to be padded.
func (s *SuppressedIndices) canMarkIdle() bool {
	return s.IdleFrom != 0 &&
		uvarintBytes(uint64(s.IdleFrom))+idleSuppressedPadding <= binary.MaxVarintLen64
}

func (s *SuppressedIndices) decode(r *tableReader) {
	*s = SuppressedIndices{From: node.Index(r.next())}
	count, last := r.next(), node.Index(0)
	// The list is the last part of the table, so count must match the remaining bytes. That detects a
	// corrupted count before billions of numbers are read.
	r.require(count <= uint64(r.left) && uint64(r.left)/binary.MaxVarintLen64 <= count)
	for ; count > 0 && r.err == nil; count-- {
		step, padding := r.nextPadded()
		r.require(step != 0)
		last += node.Index(step)
		if padding > 0 {
			s.IdleFrom = last
		}
		if padding != idlePadding && r.keeps {
			s.indices = append(s.indices, last)
		}
	}
}

func uvarintBytes(n uint64) int { return (bits.Len64(n|1) + 6) / 7 }
