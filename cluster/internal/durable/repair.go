package durable

import (
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/internal/wire/grainadmin"
)

// An operator's change must not wait for a turn, which may hang forever. Go cannot kill the turn's
// goroutine, so the leader abandons the activation: its later turns are not committed, and the next
// call or letter starts a new activation. All of the leader's methods in this file need its lock.

// Change implements [grainadmin.Server].
func (s *Service) Change(group string, c grainadmin.Change) (grainadmin.Report, error) {
	grain := store.Name{Kind: c.Kind, Identity: c.Identity}
	report, err := s.operate(group, func(
		pl *partitionLeader, state *store.State,
	) (grainadmin.Report, error) {
		switch c.Action {
		case grainadmin.Restart, grainadmin.Delete:
			*state = pl.pending.State(grain.StateKey())
			return pl.changeGrain(c.Action, grain)
		case grainadmin.Retry, grainadmin.Skip, grainadmin.Drop:
			return pl.changeLetter(c.Action, c.ID)
		}
		return grainadmin.Report{}, errUnknownRequest
	})
	if err == nil {
		for _, m := range report.Messages {
			c.Kind, c.Identity = m.Kind, m.Identity
		}
		s.Logger.Info("an operator has changed a durable grain", "action", c.Action,
			"kind", c.Kind, "identity", c.Identity, "message", c.ID)
	}
	return report, err
}

func (pl *partitionLeader) changeGrain(
	action grainadmin.Action, n store.Name,
) (grainadmin.Report, error) {
	report, err := pl.inspectGrain(n)
	if err != nil {
		return report, err
	}
	g := pl.grain(n)
	pl.pending.BeginWrites()
	if action == grainadmin.Delete {
		pl.pending.PutState(g.stateKey, "")
		pl.beginDeletion(&turn{grain: g})
		delete(pl.failedStarts, n)
	}
	pl.abandon(g)
	pl.resumeLetters(g)
	pl.schedule(g)
	return report, nil
}

func (pl *partitionLeader) changeLetter(
	action grainadmin.Action, id string,
) (grainadmin.Report, error) {
	key, report, err := pl.findLetter(id)
	if err != nil {
		return report, err
	}
	_, isRunning := pl.turnAges()[key]
	letter, now := pl.pending.Letter(key), pl.clock.now()
	pl.pending.BeginWrites()
	switch {
	case action != grainadmin.Retry:
		pl.pending.Dequeue(key)
		if p := periodicIn(letter); p != nil && action == grainadmin.Skip {
			pl.enqueue(withoutFailures(letter), nextTick(p, max(now, key.Due())))
		}
	case letter.Failure == nil && !isRunning:
		return report, errors.New("the message has not failed, and waits for its time or its " +
			"turn: if its grain hangs, use raftctl grains restart")
	case key.Due() > now: // otherwise it keeps its place before the grain's other letters
		pl.enqueue(pl.pending.Dequeue(key), now)
	}
	g := pl.grain(receiverOf(letter))
	if isRunning {
		pl.abandon(g)
	}
	pl.resumeLetters(g)
	pl.schedule(g)
	return report, nil
}

// abandon ends a grain's activation, if there is one. A running call fails. A running letter
// remains the grain's first letter.
func (pl *partitionLeader) abandon(g *grain) {
	a := g.activation
	if a == nil {
		return
	}
	a.isAbandoned = true
	a.detach()
	if a.hasStarted {
		a.mailbox.PostSystemMessage(&actor.Stop{})
	}
	for _, t := range pl.turns {
		if t.grain != g {
			continue
		}
		delete(pl.turns, t.number)
		pl.endWatch(t)
		if t.call != nil {
			pl.discardTurn(t, "an operator has restarted or deleted the grain")
		}
	}
	pl.release(g)
}

// isCurrent reports whether the turns of an activation may have effects.
func (a *activation) isCurrent() bool { return !a.isAbandoned && a.leader.running.Err() == nil }
