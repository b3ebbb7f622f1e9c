package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"unicode/utf8"
)

// A Grain is a durable grain in the list of [Grains].
type Grain[S any] struct {
	Identity string
	// State is a copy of the grain's state. It is nil if Grains yields an error.
	State *S
}

// Grains returns the durable grains of a kind that have a state or a reminder, in no particular
// order. It starts no grain, and works in a member or a client. S is the type that the grains pass
// to [Keep].
//
// The list is read in pages of at most 2,048 grains or about 256 KiB, and only one page is in
// memory at a time. Each page shows committed state, including all changes that were acknowledged
// before it was read. The list is not a snapshot of one moment. A grain that exists throughout
// appears exactly once, and other grains may or may not appear. The loop may therefore call the
// grains, and have them delete themselves.
//
// If a state cannot be decoded as S, the error comes with the grain's Identity, and the loop may go
// on. Any other error ends the list. Each page is retried across a failover, within the cluster's
// request timeout.
func Grains[S any](ctx context.Context, p *Provider, kind string) iter.Seq2[Grain[S], error] {
	return func(yield func(Grain[S], error) bool) {
		fail := func(err error) {
			yield(Grain[S]{},
				fmt.Errorf("raftcluster: listing the grains of kind %q: %w", kind, err))
		}
		if err := errors.Join(p.checkList(kind), new(keptState[S]).Check()); err != nil {
			fail(err)
			return
		}
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		defer context.AfterFunc(p.running, func() { cancel(errClosed) })()
		isEmpty := true
		for listed, err := range p.durable.List(ctx, kind, p.cluster.Config.RequestTimeoutTime) {
			if err != nil {
				fail(err)
				return
			}
			isEmpty = false
			if !yield(decodeGrain[S](kind, listed.Identity, listed.State)) {
				return
			}
		}
		if isEmpty && !p.durable.HasKind(kind) { // a removed kind may still have grains to list
			fail(fmt.Errorf("%w in Options.Durable", ErrUnknownKind))
		}
	}
}

func (p *Provider) checkList(kind string) error {
	switch {
	case p.cluster == nil:
		return errUnconfigured
	case !utf8.ValidString(kind):
		return errors.New("the kind is invalid UTF-8")
	}
	return nil
}

func decodeGrain[S any](kind, identity string, data []byte) (Grain[S], error) {
	state := new(S)
	if err := decodeState(data, state); err != nil {
		return Grain[S]{Identity: identity},
			fmt.Errorf("raftcluster: the state of grain %q of kind %q: %w", identity, kind, err)
	}
	return Grain[S]{identity, state}, nil
}
