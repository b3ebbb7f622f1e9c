// Package quickpb encodes and decodes the two messages that each command of a client or a follower
// needs: Propose and Proposed.
//
// Package proto takes a message as an interface, which moves it to the heap, and visits each field
// through a table. The functions here write the same bytes, and let a message stay on the stack.
// BenchmarkRoundTrip compares the two. A decoder declines all unusual input, such as an unknown
// field, so package proto alone decides what is malformed.
//
// With package proto in its place, a command at a follower allocates 24 times instead of 17
// (BenchmarkCallers/Propose/follower in internal/suites/producttest).
package quickpb

import (
	"bytes"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/raftpb"
)

// The tags of the fields of a Propose.
const (
	proposeCommand  = 1<<3 | bytesType
	proposeTimeout  = 2<<3 | varintType
	proposeSession  = 3<<3 | varintType
	proposeSequence = 4<<3 | varintType
	proposeLowest   = 5<<3 | varintType
	proposeTag      = 6<<3 | varintType
	proposeDirect   = 8<<3 | varintType
	proposeVersion  = 9<<3 | varintType
	proposeStream   = 10<<3 | fixedType
	proposeNumber   = 11<<3 | varintType
	proposeAfter    = 12<<3 | varintType
	proposeGroup    = 15<<3 | fixedType
)

// The tags of the fields of a Proposed.
const (
	proposedIndex  = 1<<3 | varintType
	proposedTerm   = 2<<3 | varintType
	proposedResult = 3<<3 | bytesType
	proposedTag    = 4<<3 | varintType
	proposedDetail = 5<<3 | bytesType
)

// AppendPropose appends the known fields of a message.
func AppendPropose(b []byte, m *raftpb.Propose) []byte {
	b = appendBytes(b, proposeCommand, m.Command)
	b = appendVarint(b, proposeTimeout, uint64(m.TimeoutMs))
	b = appendVarint(b, proposeSession, m.Session)
	b = appendVarint(b, proposeSequence, m.Sequence)
	b = appendVarint(b, proposeLowest, m.LowestUnanswered)
	b = appendVarint(b, proposeTag, m.Tag)
	if m.Direct {
		b = appendVarint(b, proposeDirect, 1)
	}
	if m.Version != nil {
		b = appendPresent(b, proposeVersion, uint64(*m.Version))
	}
	b = appendFixed(b, proposeStream, m.Stream)
	b = appendVarint(b, proposeNumber, m.Number)
	b = appendVarint(b, proposeAfter, m.After)
	return appendFixed(b, proposeGroup, m.GroupId)
}

// DecodePropose returns a message that shares no memory with data.
func DecodePropose(data []byte) (*raftpb.Propose, error) {
	own := new(struct {
		message raftpb.Propose
		version uint32
	})
	m, r := &own.message, reader(data)
	m.Command = bytes.Clone(r.bytes(proposeCommand))
	m.TimeoutMs = int64(r.varint(proposeTimeout))
	m.Session = r.varint(proposeSession)
	m.Sequence = r.varint(proposeSequence)
	m.LowestUnanswered = r.varint(proposeLowest)
	m.Tag = r.varint(proposeTag)
	m.Direct = r.varint(proposeDirect) != 0
	if r.isAt(proposeVersion) {
		own.version, m.Version = uint32(r.varint(proposeVersion)), &own.version
	}
	m.Stream = r.fixed(proposeStream)
	m.Number = r.varint(proposeNumber)
	m.After = r.varint(proposeAfter)
	m.GroupId = r.fixed(proposeGroup)
	if len(r) > 0 {
		return m, proto.Unmarshal(data, m)
	}
	return m, nil
}

// AppendProposed appends the known fields of a message.
func AppendProposed(b []byte, m *raftpb.Proposed) []byte {
	b = appendVarint(b, proposedIndex, m.Index)
	b = appendVarint(b, proposedTerm, m.Term)
	b = appendBytes(b, proposedResult, m.Result)
	b = appendVarint(b, proposedTag, m.Tag)
	return appendBytes(b, proposedDetail, m.Detail)
}

// ReadProposed sets the fields of m, which then shares no memory with data. It reports whether it
// has read all of data. If not, the caller uses package proto.
func ReadProposed(data []byte, m *raftpb.Proposed) bool {
	r := reader(data)
	m.Index = r.varint(proposedIndex)
	m.Term = r.varint(proposedTerm)
	m.Result = bytes.Clone(r.bytes(proposedResult))
	m.Tag = r.varint(proposedTag)
	m.Detail = bytes.Clone(r.bytes(proposedDetail))
	return len(r) == 0
}
