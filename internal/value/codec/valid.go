package codec

import (
	"hash/maphash"
	"sync/atomic"

	"example.com/raftactor/internal/value/codec/schema"
)

// The leader checks each command by decoding it. But a command that a fast path has encoded is
// certainly valid for its own type, and usually its proposer runs in the leader's process. The
// process therefore remembers the hashes of its latest commands, and the check looks there first.
// A hash needs no way through the client, the sessions and the mailboxes, and a forgotten one only
// costs the decoding.

// validCommands is a direct-mapped cache of hashes. The seed is secret, so an invalid command
// matches with a chance of 2^-64.
var (
	validCommands [1 << 12]atomic.Uint64
	validSeed     = maphash.MakeSeed()
)

// rememberValid records that UnmarshalProposed accepts data for the type p, as a value that is not
// nil. It ignores a small command, which is checked as quickly as it is looked up.
func rememberValid(p *schema.Plan, data []byte) {
	if len(data) > smallBytesMax {
		cell, hash := validCell(p, data)
		cell.Store(hash)
	}
}

// isKnownValid reports whether the cache still contains a command.
func isKnownValid(p *schema.Plan, data []byte) bool {
	if len(data) <= smallBytesMax {
		return false
	}
	cell, hash := validCell(p, data)
	return cell.Load() == hash
}

func validCell(p *schema.Plan, data []byte) (_ *atomic.Uint64, hash uint64) {
	hash = maphash.Bytes(validSeed, data) ^ maphash.Comparable(validSeed, p)
	return &validCommands[hash%uint64(len(validCommands))], hash
}
