package kvstore

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"iter"
)

// A Summary is equal for two stores if they have the same items.
type Summary struct {
	// Revision is the highest one.
	Revision uint64
	Keys     int
	// Digest is the sum of the hashes of all items, so their order does not matter.
	Digest uint64 `json:",string"`
}

// Summarize returns the summary of all items, by their keys.
func Summarize(items iter.Seq2[string, Item]) (s Summary) {
	var text []byte
	for key, item := range items {
		text = fmt.Appendf(text[:0], "%d %d %s%s", item.Revision, len(key), key, item.Value)
		hash := sha256.Sum256(text)
		s.Digest += binary.LittleEndian.Uint64(hash[:])
		s.Revision = max(s.Revision, item.Revision)
		s.Keys++
	}
	return s
}
