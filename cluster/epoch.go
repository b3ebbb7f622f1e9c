package raftcluster

import "strconv"

// An epoch is a logical time that increases with each command of the group. It identifies leases,
// suspicions and ownerships.
type epoch uint64

const (
	// activationBits is the number of a token's low bits that count activations. That leaves 42 bits
	// for the epoch, enough for milliseconds until the year 2109.
	activationBits = 21
	// activationsMax is the number of tokens that one ownership can issue. When they run out, the
	// owner releases the shard.
	activationsMax = 1<<activationBits - 1
	// tokenMax is the highest token. It fits into an int64.
	tokenMax = 1<<63 - 1
)

// token returns the fencing token of an activation in an ownership that began in this epoch.
func (e epoch) token(activation int) uint64 {
	return uint64(e)<<activationBits | uint64(activation)
}

// String returns the epoch in base 36.
func (e epoch) String() string { return strconv.FormatUint(uint64(e), 36) }

// epochOf returns the epoch in which the ownership of a token began.
func epochOf(token uint64) epoch { return epoch(token >> activationBits) }
