package value

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/reenter"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/feed"
)

// Budgets holds the budget of each actor system, which limits the memory that ended subscriptions
// keep.
var Budgets = persystem.NewSlot[feed.Budget](nil)

// Messages contains the functions that create the typed messages of a subscription.
type Messages struct {
	// Applied returns the message for a command, and releases the command's cell.
	Applied func(index raft.Index, cursor string, command *Cell, reply raft.Result) any
	Ended   func(error) any
}

// A subscription passes commands to its subscriber until it fails. It runs exactly once.
type subscription func(context.Context) error

// A subscriber represents one instance of a subscribing actor. A restart creates a new instance.
// The subscription's goroutine owns it.
type subscriber struct {
	*definition
	// actor is the ID of the actor's PID, which stays the same across a restart.
	actor string
	// life is canceled when the instance or the subscription ends.
	life     context.Context
	stream   *reenter.Stream
	messages Messages
	// mayRestart reports whether the instance has ended while its actor still exists, as during a
	// restart.
	mayRestart func() bool
	// groupID is the ID of the group that the commands come from. The subscription sets it before
	// it sends the first command.
	groupID uint64
	// bootstrappedID is the group's ID if the group is known to have been bootstrapped empty, and
	// otherwise zero.
	bootstrappedID uint64
	cursors        cursorTexts
	// cursorWarning logs the warning about a cursor without a group only once, although a
	// subscription may check its cursor several times.
	cursorWarning sync.Once
}

func (s *subscriber) setGroup(id uint64, hasBegunEmpty bool) {
	s.groupID = id
	if hasBegunEmpty {
		s.bootstrappedID = id
	}
}

// Subscribe sends the actor a message for each command from now on. If the subscription ends by
// itself, a last message gives the cause.
func (v *Value) Subscribe(ctx actor.Context, m Messages) (stop func()) {
	return v.subscribe(ctx, m, func(to *subscriber) subscription {
		return v.source.subscribe(to, v.reading.Get(reenter.Of(ctx)), v.proposer.starts)
	})
}

// SubscribeAfter is Subscribe for the commands after an index.
func (v *Value) SubscribeAfter(ctx actor.Context, index raft.Index, m Messages) (stop func()) {
	return v.subscribe(ctx, m, func(to *subscriber) subscription {
		after := cursor{index: index, isOfAnyGroup: true}
		return v.source.subscribeAfter(to, after, v.proposer.starts)
	})
}

// SubscribeFrom is Subscribe for the commands after a cursor, which is given as text.
func (v *Value) SubscribeFrom(ctx actor.Context, text string, m Messages) (stop func()) {
	return v.subscribe(ctx, m, func(to *subscriber) subscription {
		after, err := parseCursor(text)
		if err != nil {
			return func(context.Context) error { return err }
		}
		if seen := v.reading.Get(reenter.Of(ctx)); seen != nil && v.source.cursorOf(seen) == after {
			return v.source.subscribe(to, seen, v.proposer.starts)
		}
		return v.source.subscribeAfter(to, after, v.proposer.starts)
	})
}

// Cursor returns the text of the cursor of the state that the actor is reading.
func (v *Value) Cursor(ctx actor.Context) (string, error) {
	seen := v.reading.Get(reenter.Of(ctx))
	if seen == nil {
		return "", fmt.Errorf("raftactor: getting a cursor of %q: the actor is not reading the "+
			"state: call Cursor in the function of this value's AskRead", v.group.Name())
	}
	return v.source.cursorOf(seen).String(), nil
}

func (v *Value) subscribe(
	ctx actor.Context, m Messages, begin func(*subscriber) subscription,
) (stop func()) {
	instance := reenter.Of(ctx)
	if stopEarlier := v.subscribers.Get(instance); stopEarlier != nil {
		(*stopEarlier)()
	}
	life, cancel := context.WithCancel(instance.Subscribing())
	remove := v.subscribers.Set(instance, &cancel)
	stream := instance.Stream(life)
	system, id, began := ctx.ActorSystem(), ctx.Self().Id, time.Now()
	s := begin(&subscriber{
		definition: v.definition, actor: id, life: life, stream: stream, messages: m,
		mayRestart: func() bool {
			_, exists := system.ProcessRegistry.GetLocal(id)
			return exists && instance.Life().Err() != nil
		},
	})
	go func() {
		defer remove()
		defer cancel()
		err := async.ErrGoexit
		defer func() {
			last := m.Ended(fmt.Errorf("raftactor: following %q: %w", v.group.Name(), err))
			stream.Send(reenter.Message{Value: last}, 0)
			stream.Flush()
		}()
		err = v.run(life, s)
		if v.group.Running().Err() != nil {
			err = errors.Join(raft.ErrClosed, v.group.Err())
		}
		if kit := hooks.KitOf(system); kit != nil {
			kit.OnStreamEnd(v.group.Name(), err)
		}
		// Delay the last message, so that an actor that subscribes again after each end does not
		// spin.
		_ = async.Sleep(life, reenter.RetryPause-time.Since(began))
	}()
	return cancel
}

// run runs a subscription, and cancels it when the value ends.
func (v *Value) run(life context.Context, s subscription) (err error) {
	ctx, cancel := context.WithCancel(life)
	defer cancel()
	defer context.AfterFunc(v.group.Running(), cancel)()
	defer recoverAs(&err, "the codec or apply")
	return s(ctx)
}

// send delivers a command to the actor. It blocks while the actor's backlog is full.
func (s *subscriber) send(a *hooks.Applied, o codec.Origin) error {
	command, err := s.decodeCommand(a.Command, o)
	if err != nil {
		return err
	}
	index := a.Command.Index
	text := s.cursors.of(cursor{group: s.groupID, index: index})
	message := s.messages.Applied(index, text, command, replyOf(a.Result))
	if !s.stream.Send(reenter.Message{Value: message, Position: uint64(index)}, feed.Size(a)) {
		return context.Canceled
	}
	return nil
}

// restartTime is the time within which a restarting actor is expected to subscribe again.
const restartTime = time.Second

// whenEnded calls linger, which makes the ended subscription's memory count towards the actor
// system's budget, so that it may be evicted. If the actor may be restarting, the call is delayed
// by restartTime. Several actors with large backlogs can thus restart together without losing
// commands.
func (s *subscriber) whenEnded(linger func()) {
	if s.mayRestart() {
		time.AfterFunc(restartTime, linger)
	} else {
		linger()
	}
}

// handled returns an index up to which the actor has handled all commands.
func (s *subscriber) handled() raft.Index { return raft.Index(s.stream.Handled()) }
