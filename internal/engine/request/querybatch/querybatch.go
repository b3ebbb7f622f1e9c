// Package querybatch encodes several queries to a raftactor.Value as one payload, and their answers
// as one reply. The transport and the raft actor know the format, so that they authorize and count
// each query.
//
// A batch is its tag, a byte with the number of parts, and each part after its length as a uvarint.
package querybatch

import "encoding/binary"

// tag is the prefix of a batch. A raftactor.Value reads it as a kind of request.
const tag = "\x00value\x00\x01b"

// PartsMax limits the parts of a batch.
const PartsMax = 128

// New returns an empty batch with the given capacity for parts, in bytes.
func New(bytes int) []byte { return append(append(make([]byte, 0, len(tag)+1+bytes), tag...), 0) }

// Append adds prefix and rest as one part. The batch must have fewer than [PartsMax].
func Append(batch []byte, prefix string, rest []byte) []byte {
	batch[len(tag)]++
	batch = binary.AppendUvarint(batch, uint64(len(prefix)+len(rest)))
	return append(append(batch, prefix...), rest...)
}

// Len returns the number of parts that a batch declares, or zero for any other payload.
func Len(payload []byte) int {
	if len(payload) <= len(tag) || string(payload[:len(tag)]) != tag || payload[len(tag)] > PartsMax {
		return 0
	}
	return int(payload[len(tag)])
}

// Split returns the parts of a batch, or nil for a malformed one and for any other payload.
func Split(payload []byte) [][]byte {
	if Len(payload) == 0 {
		return nil
	}
	parts, rest := make([][]byte, Len(payload)), payload[len(tag)+1:]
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
