// Package querybatch encodes several queries to a raftactor.Value as one payload, and their answers
// as one reply. The transport and the raft actor know the format, so that they authorize and count
// each query.
//
// A batch is its tag, a byte with the number of parts, and each part after its length as a uvarint.
package querybatch

import "encoding/binary"

const (
	// tag is the prefix of a batch. A raftactor.Value reads it as a kind of request.
	tag = "\x00value\x00\x01b"
	// localTag is the prefix of a batch of local reads. It begins like each local read, so a member
	// rejects the batch while it replays its log.
	localTag = "\x00value\x00\x01lb"
)

// PartsMax limits the parts of a batch.
const PartsMax = 128

// New returns an empty batch with the given capacity for parts, in bytes.
func New(bytes int) []byte { return begin(tag, bytes) }

// NewLocal is [New] for local reads. The reply is an ordinary batch.
func NewLocal(bytes int) []byte { return begin(localTag, bytes) }

func begin(prefix string, bytes int) []byte {
	return append(append(make([]byte, 0, len(prefix)+1+bytes), prefix...), 0)
}

// Append adds prefix and rest as one part. The batch must have fewer than [PartsMax].
func Append(batch []byte, prefix string, rest []byte) []byte {
	batch[countOffset(batch)]++
	batch = binary.AppendUvarint(batch, uint64(len(prefix)+len(rest)))
	return append(append(batch, prefix...), rest...)
}

// Len returns the number of parts that a batch declares, or zero for any other payload.
func Len(payload []byte) int {
	offset := countOffset(payload)
	if offset == 0 || payload[offset] > PartsMax {
		return 0
	}
	return int(payload[offset])
}

// Split returns the parts of a batch, or nil for a malformed one and for any other payload.
func Split(payload []byte) [][]byte {
	if Len(payload) == 0 {
		return nil
	}
	parts, rest := make([][]byte, Len(payload)), payload[countOffset(payload)+1:]
	for i := range parts {
		size, n := binary.Uvarint(rest)
		if n <= 0 || size > uint64(len(rest)-n) {
			return nil
		}
		parts[i], rest = rest[n:][:size:size], rest[n:][size:]
	}
	if len(rest) > 0 {
		return nil
	}
	return parts
}

// countOffset returns the offset of the number of parts in a batch, or zero for any other payload.
func countOffset(payload []byte) int {
	switch {
	case len(payload) > len(tag) && string(payload[:len(tag)]) == tag:
		return len(tag)
	case len(payload) > len(localTag) && string(payload[:len(localTag)]) == localTag:
		return len(localTag)
	}
	return 0
}
