package value

import (
	"context"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/extension"
	"example.com/raftactor/internal/value/feed"
)

// A localSubscription passes on the commands that the member in this process applies.
type localSubscription struct {
	source *local
	feed   *feed.Reader

	// The other fields are zero if the member had caught up, so that the start was known at once.

	// call is the moment of Subscribe. It is nil if the member had not started its applier.
	call extension.Moment
	// release lets the value's commands pass.
	release func()
	// caughtUp is the index at which the member had all acknowledged commands.
	caughtUp raft.Index
}

// subscribe needs no copy of the state that the actor sees. While an actor reads, the member
// applies nothing, so the next command in the feed follows that state.
func (l *local) subscribe(seen *view, starts *gate) subscription {
	s := &localSubscription{source: l, feed: l.machine.feed.NewReader()}
	if seen != nil || l.hasCaughtUp.Load() {
		s.feed.Start()
		return s.run
	}
	if history := l.machine.history.Load(); history != nil {
		s.call = (*history).Now()
	}
	_, s.release = starts.hold()
	return s.run
}

func (s *localSubscription) run(ctx context.Context, send sender) error {
	defer s.feed.Close()
	return s.source.whileBelonging(ctx, func(ctx context.Context) error {
		return s.pass(ctx, send)
	})
}

func (s *localSubscription) pass(ctx context.Context, send sender) error {
	if s.release != nil {
		if err := s.findStart(ctx); err != nil {
			return err
		}
	}
	for {
		item, err := s.feed.Next(ctx)
		if err != nil && err == ctx.Err() {
			return err
		} else if err != nil {
			return &missedError{err}
		}
		isOld, err := s.isOld(ctx, item.Command)
		if err == nil && !isOld {
			err = send(item.Command, s.source.machine.loadOrigin(), item.Result)
		}
		if err != nil {
			return err
		}
	}
}

// findStart waits until the member has caught up, and checks that the feed lacks no new command.
func (s *localSubscription) findStart(ctx context.Context) error {
	defer s.release()
	present, err := s.source.catchUp(ctx)
	if err != nil {
		return err
	}
	s.caughtUp = present.Index
	skipped, history := s.feed.Start(), *s.source.machine.history.Load()
	restored := history.Restored()
	s.release()
	if s.call == nil {
		s.call = history.Start()
	}
	if err := s.checkLost(ctx, restored, feed.ErrRestored); err != nil {
		return err
	}
	return s.checkLost(ctx, skipped, feed.ErrTooSlow)
}

// checkLost returns an error if the subscriber needs entries that the feed lacks. last is the
// position of the last missing entry.
func (s *localSubscription) checkLost(
	ctx context.Context, last extension.Position, reason error,
) error {
	isOld, err := s.call.IsAfter(ctx, last)
	if err != nil || isOld {
		return err
	}
	return &missedError{reason}
}

// isOld reports whether a command precedes the subscription. The start was found some time after
// the call of Subscribe, so the last commands before it may be new ones of other processes.
func (s *localSubscription) isOld(ctx context.Context, c raft.Command) (bool, error) {
	if c.Index > s.caughtUp {
		return false, nil
	}
	return s.call.IsAfter(ctx, extension.PositionOf(c))
}

// A missedError is the reason why a member cannot pass the next command to a subscriber.
type missedError struct{ reason error }

func (e *missedError) Error() string {
	return e.reason.Error() + ": read the state, and subscribe again"
}

func (*missedError) Is(target error) bool { return target == raft.ErrCompacted }
