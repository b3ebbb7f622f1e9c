package raftactor

import (
	"context"
	"errors"
	"fmt"
	"sync"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/extension"
	"example.com/raftactor/internal/reenter"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/feed"
)

// A subscription passes commands to one actor. After prepare, it belongs to its goroutine.
type subscription[S, C, R any] struct {
	value  *Value[S, C, R]
	stream *reenter.Stream
	// reader is nil without a member in this process.
	reader *feed.Reader
	// start is the state after which the subscription begins.
	start stateCopy[S]
	// call is the moment of Subscribe. It is nil if the member had not started its applier.
	call extension.Moment
	// started lets the value's commands pass. It is nil if the start was known at once.
	started func()
	// failure is the reason why there is no start.
	failure error
}

// prepare fixes the start, or holds the value's commands back until run has found it. seen is the
// state that the actor is reading, or nil.
func (s *subscription[S, C, R]) prepare(seen *stateCopy[S]) {
	v := s.value
	if v.member != nil {
		s.reader = v.machine.feed.NewReader()
	}
	switch {
	case v.hasCaughtUp.Load():
		s.reader.Start()
	case seen != nil:
		s.start, s.failure = seen.copied(v.machine.encoding) // the actor is still reading it
	default:
		if history := v.machine.history.Load(); history != nil {
			s.call = (*history).Now()
		}
		_, s.started = v.starts.hold()
	}
}

func (s *subscription[S, C, R]) run(life context.Context) {
	v := s.value
	ctx, cancel := context.WithCancel(life)
	defer cancel()
	defer context.AfterFunc(v.group.Running(), cancel)()
	err := s.follow(ctx)
	if v.group.Running().Err() != nil {
		err = errors.Join(raft.ErrClosed, v.Err())
	}
	err = fmt.Errorf("raftactor: following %q: %w", v.Name(), err)
	s.stream.Send(&SubscriptionEnded{Group: v.Name(), Err: err})
}

// follow sends commands until the subscription ends.
func (s *subscription[S, C, R]) follow(ctx context.Context) (err error) {
	defer recoverAs(&err, "the codec or apply")
	if s.reader != nil {
		defer s.reader.Close()
	}
	if err := s.findStart(ctx); err != nil {
		return err
	}
	if s.reader != nil {
		return s.followMember(ctx)
	}
	return s.followCopy(ctx)
}

func (s *subscription[S, C, R]) findStart(ctx context.Context) (err error) {
	if s.started == nil {
		return s.failure
	}
	release := sync.OnceFunc(s.started)
	defer release()
	if s.start, err = s.value.catchUp(ctx); err != nil || s.reader == nil {
		return err
	}
	skipped, history := s.reader.Start(), *s.value.machine.history.Load()
	restored := history.Restored()
	release()
	if s.call == nil {
		s.call = history.Start()
	}
	if err := s.checkLost(ctx, restored, feed.ErrRestored); err != nil {
		return err
	}
	return s.checkLost(ctx, skipped, feed.ErrTooSlow)
}

// checkLost returns an error if the last one of some entries that the reader lacks is a new one.
func (s *subscription[S, C, R]) checkLost(
	ctx context.Context, last extension.Position, reason error,
) error {
	isOld, err := s.call.IsAfter(ctx, last)
	if err != nil || isOld {
		return err
	}
	return &missedError{reason}
}

// followMember sends the commands that the member in this process applies.
func (s *subscription[S, C, R]) followMember(ctx context.Context) error {
	for {
		item, err := s.reader.Next(ctx)
		if err != nil {
			return &missedError{err}
		}
		isOld, err := s.isOld(ctx, item.Command)
		if err != nil {
			return err
		}
		if isOld {
			continue
		}
		if err := s.send(item.Command, s.value.machine.loadOrigin(), item.Result); err != nil {
			return err
		}
	}
}

// isOld reports whether a command precedes the subscription. The start was found some time after
// the call of Subscribe, so the last commands before it may be new ones of other processes.
func (s *subscription[S, C, R]) isOld(ctx context.Context, c raft.Command) (bool, error) {
	if c.Index > s.start.Index {
		return false, nil
	}
	return s.call.IsAfter(ctx, extension.PositionOf(c))
}

// followCopy sends the commands in the group's log, with their results on a copy of the state.
func (s *subscription[S, C, R]) followCopy(ctx context.Context) error {
	v := s.value
	r := replica[S, C, R]{stateCopy: s.start, value: v}
	for c, err := range v.client.Applied(ctx, s.start.Index+1) {
		if err != nil {
			return err
		}
		command, err := r.next(ctx, c)
		if err != nil {
			return err
		}
		result, refusal := v.machine.apply(r.state, *command)
		encoded := encodeResult(v.machine.encoding, result, refusal)
		if err := s.send(c, r.origin, encoded); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (s *subscription[S, C, R]) send(c raft.Command, o codec.Origin, result []byte) error {
	v := s.value
	command, err := decodeCommand[C](v.machine.encoding, c, o)
	if err != nil {
		return err
	}
	m := &Applied[C, R]{Group: v.Name(), Index: uint64(c.Index), Command: *command}
	m.Result, m.Err = decodeWholeResult[R](v.machine.encoding, result)
	if !s.stream.Send(m) {
		return context.Canceled
	}
	return nil
}

// A missedError is the reason why a member cannot pass the next command to a subscriber.
type missedError struct{ reason error }

func (e *missedError) Error() string {
	return e.reason.Error() + ": read the state, and subscribe again"
}

func (*missedError) Is(target error) bool { return target == raft.ErrCompacted }
