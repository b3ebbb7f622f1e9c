package client

import (
	"context"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/observe/tracing"
	"example.com/raftactor/internal/platform/reenter"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// askTimeout limits the time of [Client.Ask].
const askTimeout = 5 * time.Second

// Propose implements raft.Client.Propose.
func (c *Client) Propose(ctx context.Context, command []byte) (machine.Result, error) {
	if c.isDraining.Load() {
		return machine.Result{}, errDraining
	}
	call := Call{Context: ctx, Data: command}
	if result, isShared, err := c.proposeInBurst(&call); isShared {
		return result, err
	}
	return c.run(newRequest(&c.commands, request.Propose, call))
}

// ProposeAsync implements raft.Client.ProposeAsync.
func (c *Client) ProposeAsync(
	ctx context.Context, command []byte, done func(machine.Result, error),
) error {
	return c.startAfterBacklog(Call{Context: ctx, Data: command, Done: done, waitsForRoom: true})
}

// TryProposeAsync implements raft.Client.TryProposeAsync.
func (c *Client) TryProposeAsync(
	ctx context.Context, command []byte, done func(machine.Result, error),
) error {
	return c.startAfterBacklog(Call{Context: ctx, Data: command, Done: done})
}

// Submit is like ProposeAsync, but a command that needs a newer version of the group first waits at
// the versionGate. All goroutines count as one sender there.
func (c *Client) Submit(
	ctx context.Context, command []byte, done func(machine.Result, error),
) error {
	for !c.isDraining.Load() && ctx.Err() == nil {
		isHeld, err := c.versionGate.hold(nil, Call{Context: ctx, Data: command, Done: done})
		if isHeld {
			return nil
		}
		if err == nil {
			break
		}
		time.Sleep(checkPause) // the backlog is full
	}
	return c.ProposeAsync(ctx, command, done)
}

// Ask implements raft.Client.Ask.
func (c *Client) Ask(ctx actor.Context, command []byte, done func(machine.Result, error)) {
	finish, caller := reenter.OrderedCallback(ctx, &c.asks, done)
	c.AskFor(ctx.Self(), Call{
		Context: tracing.WithMessage(c.askTimeout.Context(), ctx), Data: command,
		Done: finish, Asker: AskerOf(caller), HasDefaultTimeout: true,
	})
}

// AskFor sends a command of an actor, now or later. It does not wait. If the command fails before
// its admission, Done gets the error at once, and may therefore run before the callbacks of earlier
// commands.
func (c *Client) AskFor(sender *actor.PID, call Call) {
	if err := c.ask(sender, call); err != nil {
		c.failCall(&call, err)
	}
}

func (c *Client) ask(sender *actor.PID, call Call) error {
	if c.isDraining.Load() {
		return errDraining
	}
	if isHeld, err := c.versionGate.hold(sender, call); isHeld || err != nil {
		return err
	}
	// Skip the immediate attempt if it would find no room, because it would leave a failed span in
	// the trace.
	isFutile := c.asksWait && tracing.IsTraced(call.Context) && !c.hasRoom(call.Data)
	if !c.backlog.isBusy.Load() && !isFutile {
		err := c.startOrdered(call, 0)
		if !c.asksWait || !errors.Is(err, raftpb.ErrOverloaded) {
			return err
		}
	}
	call.waitsForRoom = c.asksWait
	if err := c.backlog.reserve(&call); err != nil {
		return err
	}
	c.backlog.push(call)
	return nil
}

func (c *Client) hasRoom(command []byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.commands.firstWaiting == nil && c.commands.hasRoom(len(command))
}

// startAfterBacklog starts a goroutine's ordered command after the commands in the backlog.
func (c *Client) startAfterBacklog(call Call) error {
	if c.isDraining.Load() {
		return errDraining
	}
	b := &c.backlog
	b.count.Add(1) // so that Drain waits for the command
	defer b.count.Add(-1)
	if !b.isBusy.Load() {
		return c.startOrdered(call, 0)
	}
	if !call.waitsForRoom {
		return overloaded("earlier commands of actors wait for room")
	}
	began := time.Now()
	select {
	case <-b.mark(call.Context):
	case <-call.Context.Done():
	}
	return c.startOrdered(call, time.Since(began))
}

// startOrdered starts an ordered command. waited is the time since its call.
func (c *Client) startOrdered(call Call, waited time.Duration) (err error) {
	if waited == 0 && c.kit == nil && c.startInBurst(&call, call.Done == nil) {
		return nil
	}
	o := newRequest(&c.commands, request.Propose, call)
	o.isOrdered, o.hasNoCallback, o.dueAt = true, call.Done == nil, c.now()-ticksOf(waited)
	t := c.beginTrace(o)
	if t != nil {
		o.Done = t.endBefore(o.callback())
	}
	if c.kit != nil {
		err = c.kit.Start(&kitRequest{o: o, command: call.Data, hasWaited: waited != 0})
	} else {
		err = c.start(o)
	}
	if t != nil && err != nil {
		t.end(machine.Result{}, err)
	}
	return err
}

// callback returns the Done of an ordered command, or a function that reports its failure.
func (o *clientRequest) callback() func(machine.Result, error) {
	if o.Done != nil {
		return o.Done
	}
	return func(_ machine.Result, err error) { o.list.client.reportFailure(err) }
}

// failCall reports the failure of a command that was not admitted.
func (c *Client) failCall(call *Call, err error) {
	if call.Done == nil {
		c.reportFailure(err)
	} else {
		call.Done(machine.Result{}, err)
	}
}

// reportFailure passes the error of a command without a callback to [Failures]. It does nothing if
// err is nil.
func (c *Client) reportFailure(err error) {
	if err != nil {
		c.failures.Report(err)
	}
}
