package raftcluster

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/ctxext"
)

// A Token is the fencing token of an activation of a grain. It is higher than the tokens of all
// earlier activations of that grain, in any process. Compare only the tokens of one grain. A token
// is never zero. It has up to 63 bits, so it fits into an int64, but not into a float64.
type Token uint64

// A Fence is the highest token that has written a grain's data. Store it with the data, and call
// [Fence.Admit] in the apply function or the transaction that changes them. The zero value admits
// every token.
type Fence Token

// ErrStale is the error of [Fence.Admit] for an activation that has a successor.
var ErrStale = errors.New("raftcluster: a newer activation has the grain")

// TokenOf returns the token of the grain that ctx belongs to. A restart by the supervisor keeps the
// token. For an actor that is not an ordinary grain of a [Provider], the token is zero.
func TokenOf(ctx actor.ExtensionContext) (token Token) {
	defer func() { _ = recover() }() // Get panics for some extensions that were never set
	extension, _ := ctx.Get(tokenID).(tokenExtension)
	return Token(extension)
}

// Admit raises the fence to token. If the fence is already higher, it returns an error that matches
// [ErrStale]. A new activation must also call it when it loads its data, so that no predecessor can
// write afterwards.
func (f *Fence) Admit(token Token) error {
	switch {
	case token == 0:
		return errors.New("raftcluster: missing token: pass that of TokenOf, in a grain")
	case token < Token(*f):
		return fmt.Errorf("%w: the token is %d, and the fence %d", ErrStale, token, *f)
	}
	*f = Fence(token)
	return nil
}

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
	tokenMax       = 1<<63 - 1
)

func (e epoch) token(activation int) Token { return Token(e)<<activationBits | Token(activation) }

func (e epoch) String() string { return strconv.FormatUint(uint64(e), 36) }

func (t Token) epoch() epoch { return epoch(t >> activationBits) }

type tokenExtension Token

var tokenID = ctxext.NextContextExtensionID()

// ExtensionID implements [ctxext.ContextExtension].
func (tokenExtension) ExtensionID() ctxext.ContextExtensionID { return tokenID }
