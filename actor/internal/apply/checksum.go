package apply

import (
	"hash/crc32"

	"example.com/raftactor/node"
)

// State machines must return the same results for the same commands. Members compare a checksum of
// the results in each block of the log. A difference in their states appears in the results sooner
// or later.
//
// The answer to a retry may come from a snapshot, and so be the result of an earlier program. It is
// therefore left out of the checksum.

// A blockChecksum is the checksum of the results in the current block. Owned by the applier.
type blockChecksum struct {
	// entries is the length of a block. Constant. Block k ends at k * entries.
	entries node.Index
	// first is the first index that sum covers, next is the next index to add, and end is the last
	// index of the block.
	first, next, end node.Index
	sum              uint32
}

// add adds the result of an entry. It returns the checksum at the end of a block, unless the state
// machine restored a snapshot within the block.
func (b *blockChecksum) add(index node.Index, result []byte, isRetry bool) *node.ResultChecksum {
	if index != b.next || index > b.end {
		end := (index + b.entries - 1) / b.entries * b.entries
		*b = blockChecksum{entries: b.entries, first: index, end: end}
	}
	b.next = index + 1
	if !isRetry && len(result) > 0 {
		b.sum = crc32.Update(b.sum, castagnoli, result)
	}
	if b.next-b.first != b.entries {
		return nil
	}
	return &node.ResultChecksum{First: b.first, Last: index, Checksum: b.sum}
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)
