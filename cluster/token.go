package raftcluster

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/hosting"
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
func TokenOf(ctx actor.ExtensionContext) (token Token) { return Token(hosting.TokenOf(ctx)) }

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
