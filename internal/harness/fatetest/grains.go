package fatetest

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/hooks"
)

// A delayed call is sent after callDelay, and then has callTimeout.
const callDelay, callTimeout = 20 * time.Millisecond, 500 * time.Millisecond

var errCallTimeout = fmt.Errorf("raftactortest simulates a timeout: %w", actor.ErrTimeout)

// A fatedCall is a call of a grain with its fate.
type fatedCall struct {
	call hooks.GrainCall
	fate Fate
	// onEnd is nil for a call that the chooser ignores.
	onEnd func(Outcome)
}

// OnGrainCall implements [hooks.Kit].
func (k Kit) OnGrainCall(c hooks.GrainCall) hooks.Call {
	ctx, cancel := context.WithTimeout(context.Background(), c.Timeout)
	defer cancel()
	fate, onEnd := k.Chooser.OnRequest(ctx, Request{
		Class: GrainCall, Kind: c.Kind, Identity: c.Identity, Message: c.Message,
	})
	return fatedCall{c, fate, onEnd}
}

// OnTurn implements [hooks.Kit].
func (k Kit) OnTurn(t hooks.Turn) error {
	r := Request{Class: LetterTurn, Kind: t.Kind, Identity: t.Identity, Message: t.Message}
	if t.IsCall {
		r.Class = CallTurn
	}
	switch k.Chooser.OnTurn(r, t.Err != nil) {
	case Rejected:
		return hooks.ErrTurnDiscarded
	case Repeated:
		return hooks.ErrTurnRepeated
	}
	return t.Err
}

// Send implements [hooks.Call].
func (c fatedCall) Send() (err error) {
	switch c.fate {
	case Rejected:
		err = c.call.Fail(false, errCallTimeout)
	case RequestLost:
	case Delayed:
		c.sendLater()
	default:
		err = c.call.Send()
	}
	if err != nil {
		c.report(c.outcomeOf(err))
	}
	return err
}

// Await implements [hooks.Call].
func (c fatedCall) Await() (any, error) {
	switch c.fate {
	case RequestLost:
		c.report(Unknown)
	case Delayed:
	default:
		reply, err := c.call.Await()
		c.report(c.outcomeOf(err))
		if err != nil || c.fate != ReplyLost {
			return reply, err
		}
	}
	return nil, c.call.Fail(true, errCallTimeout)
}

// sendLater sends a copy of the call after its caller has given up. Without a copy, it is lost.
func (c fatedCall) sendLater() {
	late := c.call.Copy(callDelay + callTimeout)
	if late == nil {
		c.report(NotApplied)
		return
	}
	time.AfterFunc(callDelay, func() {
		err := late.Send()
		if err == nil {
			_, err = late.Await()
		}
		c.report(c.outcomeOf(err))
	})
}

func (c fatedCall) report(o Outcome) {
	if c.onEnd != nil {
		c.onEnd(o)
	}
}

func (c fatedCall) outcomeOf(err error) Outcome {
	switch {
	case err == nil:
		return Succeeded
	case c.call.IsUnknown(err):
		return Unknown
	}
	return NotApplied
}
