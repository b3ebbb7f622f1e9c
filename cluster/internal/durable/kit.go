package durable

import (
	"slices"

	"example.com/raftactor/internal/engine/hooks"
)

// intercept returns the error of a turn whose code has run, or one that the test kit has chosen.
func (a *activation) intercept(err error) error {
	kit, t := a.leader.service.kit, a.turn
	if kit == nil || t.letter == nil {
		return err
	}
	return kit.OnTurn(hooks.Turn{
		Kind: a.grain.Kind, Identity: a.grain.Identity, Message: messageIn(t.letter),
		IsCall: t.call != nil, Err: err,
	})
}

// putBack leaves the message of a turn to the next activation, as a crash does: it keeps its place,
// and has not failed. A letter is still the grain's first one. The caller holds the leader's lock.
func (t *turn) putBack() {
	if t.call != nil {
		t.grain.calls = slices.Insert(t.grain.calls, 0, t.call)
	}
}
