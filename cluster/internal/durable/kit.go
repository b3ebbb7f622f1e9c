package durable

import (
	"slices"

	"example.com/raftactor/internal/contract/hooks"
)

// intercept lets the test kit replace the error of a turn whose code has run.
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

// putBack leaves the turn's message for the next activation, as a crash would: the message keeps
// its position, and does not count as failed. A letter needs no action, because it is still the
// grain's first. The caller holds the leader's lock.
func (t *turn) putBack() {
	if t.call != nil {
		t.grain.calls = slices.Insert(t.grain.calls, 0, t.call)
	}
}
