package durable

import (
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/internal/raftctl/grainadmin"
)

// An operator's change must not wait for a turn, which may hang for ever. Go cannot end that turn's
// goroutine, so the host abandons its activation: whatever that does later has no effect, and the
// next work starts a new one. The host's lock is held in all its methods of this file.

// Change implements [grainadmin.Server].
func (s *Service) Change(group string, c grainadmin.Change) (grainadmin.Report, error) {
	grain := store.Name{Kind: c.Kind, Identity: c.Identity}
	report, err := s.operate(group, func(h *host, state *store.State) (grainadmin.Report, error) {
		switch c.Action {
		case grainadmin.Restart, grainadmin.Delete:
			*state = h.pending.State(grain.StateKey())
			return h.changeGrain(c.Action, grain)
		case grainadmin.Retry, grainadmin.Skip, grainadmin.Drop:
			return h.changeLetter(c.Action, c.ID)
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

func (h *host) changeGrain(action grainadmin.Action, n store.Name) (grainadmin.Report, error) {
	report, err := h.inspectGrain(n)
	if err != nil {
		return report, err
	}
	g := h.grain(n)
	h.pending.BeginWrites()
	if action == grainadmin.Delete {
		h.pending.PutState(g.stateKey, "")
		h.beginDeletion(&turn{grain: g})
		delete(h.failedStarts, n)
	}
	h.abandon(g)
	h.resumeLetters(g)
	h.schedule(g)
	return report, nil
}

func (h *host) changeLetter(action grainadmin.Action, id string) (grainadmin.Report, error) {
	key, report, err := h.findLetter(id)
	if err != nil {
		return report, err
	}
	_, isRunning := h.turnAges()[key]
	letter, now := h.pending.Letter(key), h.clock.now()
	h.pending.BeginWrites()
	switch {
	case action != grainadmin.Retry:
		h.pending.Dequeue(key)
		if p := periodicIn(letter); p != nil && action == grainadmin.Skip {
			h.enqueue(withoutFailures(letter), nextTick(p, max(now, key.Due())))
		}
	case letter.Failure == nil && !isRunning:
		return report, errors.New("the message has not failed, and waits for its time or its " +
			"turn: if its grain hangs, use raftctl grains restart")
	case key.Due() > now: // otherwise it keeps its place before the grain's other letters
		h.enqueue(h.pending.Dequeue(key), now)
	}
	g := h.grain(receiverOf(letter))
	if isRunning {
		h.abandon(g)
	}
	h.resumeLetters(g)
	h.schedule(g)
	return report, nil
}

// abandon ends the activation of a grain, if it has one. The call of its turn fails, and the letter
// of its turn stays the grain's first.
func (h *host) abandon(g *grain) {
	a := g.activation
	if a == nil {
		return
	}
	a.isAbandoned = true
	a.detach()
	if a.hasStarted {
		a.mailbox.PostSystemMessage(&actor.Stop{})
	}
	for _, t := range h.turns {
		if t.grain != g {
			continue
		}
		delete(h.turns, t.number)
		h.endWatch(t)
		if t.call != nil {
			h.discardTurn(t, "an operator has restarted or deleted the grain")
		}
	}
	h.release(g)
}

// isCurrent reports whether the turns of an activation may have effects.
func (a *activation) isCurrent() bool { return !a.isAbandoned && a.host.running.Err() == nil }
