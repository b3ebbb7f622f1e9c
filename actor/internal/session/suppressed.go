package session

import (
	"encoding/binary"
	"math"
	"slices"

	"example.com/raftactor/node"
)

// SuppressedIndices are the commands of the log that the machine has not applied, because they are
// duplicates, belong to an unknown session, or were skipped. Subscribers do not receive them. An
// entry does not show whether it is a duplicate, so the indices are kept as long as the log.
type SuppressedIndices struct {
	// From is the first index from which the list is complete.
	From    node.Index
	indices []node.Index // in ascending order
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

// Between returns the indices from lo up to, but without hi. The caller may keep the slice.
func (s *SuppressedIndices) Between(lo, hi node.Index) []node.Index {
	i, _ := slices.BinarySearch(s.indices, lo)
	j, _ := slices.BinarySearch(s.indices, hi)
	return s.indices[i:max(i, j):max(i, j)]
}

func (s *SuppressedIndices) encode(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(s.From))
	b = binary.AppendUvarint(b, uint64(len(s.indices)))
	last := node.Index(0)
	for _, i := range s.indices {
		b = binary.AppendUvarint(b, uint64(i-last))
		last = i
	}
	return b
}

func (s *SuppressedIndices) decode(r *uvarintReader) {
	s.From, s.indices = node.Index(r.next()), nil
	last := node.Index(0)
	for n := r.next(); n > 0 && !r.isInvalid; n-- {
		step := node.Index(r.next())
		r.isInvalid = r.isInvalid || step == 0
		last += step
		s.indices = append(s.indices, last)
	}
}
