package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftpb"
)

// A delayed command is sent after kitDelay at the latest, and then has kitDelayedTimeout.
const kitDelay, kitDelayedTimeout = 200 * time.Millisecond, time.Second

var errOfKit = fmt.Errorf("raftactortest simulates a timeout: %w", context.DeadlineExceeded)

// A clientKit gives the requests of a client the fates that the test kit chooses. It keeps the
// client's promises: a failed request takes its place in the order of commands and callbacks, and a
// delayed command is never applied after a later one. It is safe for concurrent use.
type clientKit struct {
	client      *Client
	group       string
	interceptor persystem.Interceptor

	mu sync.Mutex
	// delayed is the last delayed command, or nil. Guarded by mu.
	delayed *delayedCommand
}

// A delayedCommand has failed for its caller, and is still on its way.
type delayedCommand struct {
	// send may be called again. ended is closed when the command has its outcome.
	send  func()
	ended chan struct{}
}

// newClientKit returns nil outside of the test kit.
func newClientKit(c *Client) *clientKit {
	interceptor := persystem.EdgesOf(c.system).Interceptor
	if interceptor == nil {
		return nil
	}
	return &clientKit{client: c, group: process.GroupOf(c.members[0]), interceptor: interceptor}
}

// run is [Client.run].
func (k *clientKit) run(o *clientRequest, command []byte) (machine.Result, error) {
	if o.first.Kind == request.Propose {
		if earlier := k.sendDelayed(); earlier != nil {
			select {
			case <-earlier.ended:
			case <-o.ctx.Done():
			}
		}
	}
	r := k.intercept(o, command)
	if err := k.start(r, command, true); err != nil {
		return machine.Result{}, err
	}
	return r.finish(k.client.await(o))
}

// startOrdered is [Client.start] for an ordered command.
func (k *clientKit) startOrdered(o *clientRequest, command []byte, wait bool) error {
	k.sendDelayed()
	r, done := k.intercept(o, command), o.callback
	if done == nil {
		done = k.client.reportFailure
	}
	o.callback = func(result machine.Result, err error) { done(r.finish(result, err)) }
	return k.start(r, command, wait)
}

// An interceptedRequest is a request with its fate.
type interceptedRequest struct {
	*clientRequest
	fate persystem.Fate
	// report is nil for a request that the kit ignores.
	report func(persystem.Outcome)
}

func (k *clientKit) intercept(o *clientRequest, command []byte) interceptedRequest {
	r := persystem.Request{Class: persystem.Command, Group: k.group, Command: command}
	switch {
	case o.first.Kind == request.Query, o.first.Kind == request.Ready:
		r.Class = persystem.Read
	case o.first.Kind != request.Propose:
		return interceptedRequest{clientRequest: o}
	case k.client.term != 0:
		r.Class = persystem.FencedCommand
	case persystem.CallerOf(o.ctx) == persystem.AlarmLoop:
		r.Class = persystem.Alarm
	}
	fate, report := k.interceptor.OnRequest(o.ctx, r)
	return interceptedRequest{o, fate, report}
}

func (k *clientKit) start(r interceptedRequest, command []byte, wait bool) (err error) {
	if r.fate == persystem.Untouched || r.fate == persystem.ReplyLost {
		err = k.client.start(r.clientRequest, command, wait)
	} else {
		err = k.drop(r, command, wait)
	}
	if err != nil && r.report != nil {
		r.report(persystem.NotApplied)
	}
	return err
}

// drop admits a request, and has it fail without an attempt.
func (k *clientKit) drop(r interceptedRequest, command []byte, wait bool) error {
	if err := k.client.admit(r.clientRequest, command, wait); err != nil {
		return err
	}
	if r.fate != persystem.Rejected {
		r.inDoubt.Add(1)
	}
	// A request that has ended meanwhile may have promised to have no effect.
	if r.fate == persystem.Delayed && !r.hasEnded.Load() {
		k.delay(bytes.Clone(command), r.report)
	}
	k.client.worker.post(requestDropped{r.clientRequest})
	return nil
}

// delay sends a command before the client's next one, or after kitDelay. So a read in between
// misses it.
func (k *clientKit) delay(command []byte, report func(persystem.Outcome)) {
	d := &delayedCommand{ended: make(chan struct{})}
	d.send = sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), kitDelayedTimeout)
		o := &clientRequest{
			first: request.Request{Kind: request.Propose}, inflight: &k.client.proposals, ctx: ctx,
			isOrdered: true,
			callback: func(_ machine.Result, err error) {
				cancel()
				report(outcomeForKit(err))
				close(d.ended)
			},
		}
		if err := k.client.start(o, command, false); err != nil {
			o.callback(machine.Result{}, err)
		}
	})
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.delayed != nil {
		k.delayed.send()
	}
	k.delayed = d
	time.AfterFunc(kitDelay, d.send)
}

// sendDelayed returns the last delayed command, which is now sent, or nil.
func (k *clientKit) sendDelayed() *delayedCommand {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.delayed != nil {
		k.delayed.send()
	}
	return k.delayed
}

// finish returns the outcome for the program.
func (r interceptedRequest) finish(result machine.Result, err error) (machine.Result, error) {
	if r.report != nil && r.fate != persystem.Delayed {
		r.report(outcomeForKit(err))
	}
	if err == nil && r.fate == persystem.ReplyLost {
		return machine.Result{}, fmt.Errorf("raft: proposing: %w: %w", raftpb.ErrUnknown, errOfKit)
	}
	return result, err
}

func outcomeForKit(err error) persystem.Outcome {
	switch {
	case err == nil:
		return persystem.Succeeded
	case errors.Is(err, raftpb.ErrNotApplied):
		return persystem.NotApplied
	}
	return persystem.Unknown
}
