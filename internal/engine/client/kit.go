package client

import (
	"context"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/request"
)

// A kitRequest implements [hooks.Request].
type kitRequest struct {
	o       *clientRequest
	command []byte
	// wait reports whether the request may wait for room.
	wait bool
}

func (r kitRequest) Context() context.Context { return r.o.ctx }

func (r kitRequest) Command() []byte { return r.command }

func (r kitRequest) Kind() hooks.RequestKind {
	switch kind := r.o.first.Kind; {
	case kind == request.Query, kind == request.Ready:
		return hooks.Read
	case kind != request.Propose:
		return hooks.OtherRequest
	case r.o.inflight.client.term != 0:
		return hooks.FencedCommand
	}
	return hooks.Command
}

func (r kitRequest) Start() error { return r.o.inflight.client.start(r.o, r.command, r.wait) }

func (r kitRequest) Await() (machine.Result, error) { return r.o.inflight.client.await(r.o) }

func (r kitRequest) Admit(isInDoubt bool) (hasEnded bool, err error) {
	if err := r.o.inflight.client.admit(r.o, r.command, r.wait); err != nil {
		return true, err
	}
	if isInDoubt {
		r.o.inDoubt.Add(1)
	}
	return r.o.hasEnded.Load(), nil
}

func (r kitRequest) Fail(cause error) {
	r.o.inflight.client.worker.post(requestDropped{r.o, cause})
}

func (r kitRequest) MapOutcome(f func(machine.Result, error) (machine.Result, error)) {
	done := r.o.callback
	if done == nil {
		done = r.o.inflight.client.reportFailure
	}
	r.o.callback = func(result machine.Result, err error) { done(f(result, err)) }
}

func (r kitRequest) Repeat(ctx context.Context, command []byte, done func(machine.Result, error)) {
	c := r.o.inflight.client
	o := &clientRequest{
		first: request.Request{Kind: request.Propose}, inflight: &c.proposals, ctx: ctx,
		isOrdered: true, callback: done,
	}
	if err := c.start(o, command, false); err != nil {
		done(machine.Result{}, err)
	}
}
