package roster

import "strconv"

// An Epoch is a logical time that increases with each command of the group. It identifies leases,
// suspicions and ownerships.
type Epoch uint64

const (
	// activationBits is the number of a token's low bits that count activations. That leaves 42
	// bits for the epoch, enough for milliseconds until the year 2109.
	activationBits = 21
	// ActivationsMax is the number of tokens that one ownership can issue. When they run out, the
	// owner releases the shard.
	ActivationsMax = 1<<activationBits - 1
	// TokenMax is the highest token. It fits into an int64.
	TokenMax = 1<<63 - 1
)

// Token returns the fencing token of an activation in an ownership that began in this epoch.
func (e Epoch) Token(activation int) uint64 {
	return uint64(e)<<activationBits | uint64(activation)
}

// String returns the epoch in base 36.
func (e Epoch) String() string { return strconv.FormatUint(uint64(e), 36) }

// EpochOf returns the epoch in which the ownership of a token began.
func EpochOf(token uint64) Epoch { return Epoch(token >> activationBits) }
