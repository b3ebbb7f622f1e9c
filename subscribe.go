package raftactor

import (
	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value"
)

// Applied is a message of [Value.Subscribe]: a command that the group has applied.
type Applied[C, R any] struct {
	// Group is the name of the value.
	Group string
	// Index is the position in the log. It grows with each command, not always by one.
	Index uint64
	// Command and Result belong to the subscriber.
	Command C
	Result  R
	// Err is a [*CommandError] if the apply function has refused the command.
	Err error
	// Cursor is the position for [Value.SubscribeFrom]. Unlike Index, it also names the group, so
	// it stays safe across a restore. It is an opaque text of 33 ASCII characters, which is the
	// same in all processes. Save it together with the work for this command.
	Cursor string
}

// SubscriptionEnded is the last message of [Value.Subscribe], unless the subscriber has ended the
// subscription itself.
type SubscriptionEnded struct {
	// Group is the name of the value.
	Group string
	// Err is the cause. It matches [raft.ErrCompacted] if the next command is not available any
	// more, or if the cursor is of another group: read the state, and subscribe again. If it also
	// has a [*raft.CompactedError], that names the oldest available index. It matches
	// [raft.ErrClosed] if the value has ended.
	Err error
}

// Subscribe sends the actor an [*Applied] for each command from now on, in order and without a gap,
// or a last [*SubscriptionEnded]. That includes all commands that this value proposes after the
// call. At a member, it includes those of other processes, too. A member that is still catching up
// may also send commands from shortly before the call. To begin with the state, call Subscribe in
// the function of [Value.AskRead].
//
// The actor gets one message at a time, so a slow one holds up no other. It may fall 64 MiB behind
// a member in this process, or Options.HistoryBytes if that is more.
//
// A value of [Connect] continues at another member after a failure. Unless the members have
// Options.HistoryBytes, it keeps a copy of the state for each subscription, as [Value.Watch] does.
// Outside AskRead, it begins when a leader has answered, and may lack the commands of other
// processes until then. If the transfer of the state has to begin again after a command of this
// value, the subscription ends with [raft.ErrCompacted].
//
// No message follows after stop, after another subscription of the actor to this value, or after
// the actor has stopped or restarted. So subscribe when the actor gets Started, and use
// [Value.SubscribeFrom] to miss nothing in a restart.
func (v *Value[S, C, R]) Subscribe(ctx actor.Context) (stop func()) {
	return v.core.Subscribe(ctx, v.subscriptionMessages())
}

// SubscribeFrom is [Value.Subscribe] for the commands after a cursor: that of the last [Applied]
// that the actor has handled, or one of [Value.Cursor]. With the empty cursor, it begins at the
// group's first command.
//
// When a subscription ends, this value keeps the commands that the actor has not handled for a
// minute, so an actor that restarts needs no option. The ended subscriptions of an actor system
// share 64 MiB for that. To resume later, further back or in another process, set
// Options.HistoryBytes on all members. The commands then come from any member that has them.
//
// The actor gets a [*SubscriptionEnded] with [raft.ErrCompacted] if a command is not available, or
// if the cursor is of another group, as it is after a restore, a recovery or a deletion. A text
// that is no cursor ends the subscription with another error.
func (v *Value[S, C, R]) SubscribeFrom(ctx actor.Context, cursor string) (stop func()) {
	return v.core.SubscribeFrom(ctx, cursor, v.subscriptionMessages())
}

// Cursor returns the cursor of the state that the actor is reading, for [Value.SubscribeFrom]. An
// actor that saves it with its copy of the state can resume before it has got any command. Outside
// the function of this value's [Value.AskRead] or [Value.AskReadLocal], it returns an error.
func (v *Value[S, C, R]) Cursor(ctx actor.Context) (string, error) { return v.core.Cursor(ctx) }

// SubscribeAfter is [Value.SubscribeFrom] for the commands after an index. With 0, it begins at the
// group's first command. An index that the group has not reached is [raft.ErrCompacted].
//
// After a restore, a recovery or a deletion, an earlier index may mean another command, and
// SubscribeAfter cannot notice that. So save a cursor instead of an index.
func (v *Value[S, C, R]) SubscribeAfter(ctx actor.Context, index uint64) (stop func()) {
	return v.core.SubscribeAfter(ctx, raft.Index(index), v.subscriptionMessages())
}

func (v *Value[S, C, R]) subscriptionMessages() value.Messages {
	group, decode := v.Name(), v.proposer.decode
	return value.Messages{
		Applied: func(i raft.Index, cursor string, command *value.Cell, reply raft.Result) any {
			m := &Applied[C, R]{Group: group, Index: uint64(i), Cursor: cursor}
			m.Command = take[C](command)
			m.Result, m.Err = decode(reply, nil)
			return m
		},
		Ended: func(err error) any { return &SubscriptionEnded{Group: group, Err: err} },
	}
}
