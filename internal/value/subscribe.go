package value

import (
	"context"
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/reenter"
	"example.com/raftactor/internal/value/codec"
)

// A subscription passes commands to send, until it or send fails. It runs exactly once.
type subscription func(ctx context.Context, send sender) error

// A sender passes a command with its encoded result to a subscriber.
type sender func(c raft.Command, o codec.Origin, result []byte) error

// messageBytes is the size of a message to a subscriber without its command and result.
const messageBytes = 128

// Subscribe sends the actor a message for each command from now on, and maybe a last one with the
// cause of the end. applied and ended make these messages. applied releases the command.
func (v *Value) Subscribe(
	ctx actor.Context,
	applied func(index raft.Index, command *Cell, reply raft.Result) any, ended func(error) any,
) (stop func()) {
	instance := reenter.Of(ctx)
	if stopEarlier := v.subscribers.Get(instance); stopEarlier != nil {
		(*stopEarlier)()
	}
	life, cancel := context.WithCancel(instance.Life())
	remove := v.subscribers.Set(instance, &cancel)
	stream := instance.Stream(life)
	s := v.source.subscribe(v.reading.Get(instance), v.proposer.starts)
	send := func(c raft.Command, o codec.Origin, result []byte) error {
		command, err := v.decodeCommand(c, o)
		bytes := messageBytes + len(c.Data) + len(result)
		if err == nil && !stream.Send(applied(c.Index, command, replyOf(result)), bytes) {
			return context.Canceled
		}
		return err
	}
	go func() {
		defer remove()
		defer cancel()
		err := async.ErrGoexit
		defer func() {
			stream.Send(ended(fmt.Errorf("raftactor: following %q: %w", v.group.Name(), err)), 0)
			stream.Flush()
		}()
		err = v.run(life, s, send)
		if v.group.Running().Err() != nil {
			err = errors.Join(raft.ErrClosed, v.group.Err())
		}
	}()
	return cancel
}

// run runs a subscription, at most until the value ends.
func (v *Value) run(life context.Context, s subscription, send sender) (err error) {
	ctx, cancel := context.WithCancel(life)
	defer cancel()
	defer context.AfterFunc(v.group.Running(), cancel)()
	defer recoverAs(&err, "the codec or apply")
	return s(ctx, send)
}
