package value

import (
	"context"
	"errors"
	"math"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/value/feed"
)

// A localSubscription delivers the commands that the member in this process applies.
type localSubscription struct {
	source *local
	to     *subscriber
	cursor *feed.Cursor
	// after is the position after which the subscriber has asked to resume, if any.
	after cursor

	// The remaining fields are needed only if the member was still catching up when Subscribe was
	// called: they separate the old commands from the new ones. Otherwise they are zero.

	// call is the moment at which Subscribe was called. It is nil if the member had not begun to apply
	// commands.
	call hooks.Moment
	// own records the commands that the value has proposed since the call of Subscribe.
	own *ownCommands
	// caughtUp is the index at which the member had applied all acknowledged commands.
	caughtUp raft.Index
}

// subscribe implements [source]. If the actor subscribes while it reads the state, the subscription
// must start right after that state. The end of the ring is that position, because the member
// applies nothing during a read.
func (l *local) subscribe(to *subscriber, seen *view, starts *starts) subscription {
	s := &localSubscription{
		source: l, to: to, cursor: l.machine.ring.Open(), after: cursor{isOfAnyGroup: true},
	}
	if seen != nil || l.hasCaughtUp.Load() {
		return s.run
	}
	if history := l.machine.history.Load(); history != nil {
		s.call = (*history).Now()
	}
	s.own = starts.record()
	return s.run
}

func (l *local) subscribeAfter(to *subscriber, after cursor, _ *starts) subscription {
	if err := l.member.CheckState(); err != nil { // the ring may have wrong results
		return func(context.Context) error { return err }
	}
	s := &localSubscription{
		source: l, to: to, cursor: l.machine.ring.OpenAfter(after.index), after: after,
	}
	return s.run
}

// withGroup implements [source]. It just calls get, because a member that serves reads already
// knows its group's ID.
func (*local) withGroup(_ context.Context, get func() (view, error)) (view, error) { return get() }

func (l *local) cursorOf(*view) cursor {
	_, end := l.machine.ring.Bounds()
	return cursor{group: l.groupID(), index: end}
}

// groupID returns Status.GroupId, or zero while the member does not know it.
func (l *local) groupID() uint64 {
	if h := l.machine.history.Load(); h != nil {
		return (*h).GroupID()
	}
	return 0
}

func (s *localSubscription) run(ctx context.Context) error {
	defer s.to.whenEnded(s.cursor.Close)
	if s.own != nil {
		defer s.own.stop()
	}
	return s.source.whileBelonging(ctx, func(ctx context.Context) error {
		err := s.findGroup(ctx)
		if err == nil {
			err = s.findStart(ctx)
		}
		for err == nil {
			err = s.passNext(ctx)
		}
		return err
	})
}

// findGroup waits until the member knows its group's ID, and checks the cursor against it. A
// joining member applies commands before it knows the ID.
func (s *localSubscription) findGroup(ctx context.Context) error {
	if s.source.groupID() == 0 {
		if _, err := s.source.catchUp(ctx); err != nil {
			return err
		}
	}
	s.to.setGroup(s.source.groupID(), s.source.machine.hasBegunEmpty())
	return s.after.checkGroup(s.to)
}

// findStart waits until the member has caught up, in two cases: the subscription must tell old
// commands from new ones, or it resumes at an index that the member has not applied yet.
func (s *localSubscription) findStart(ctx context.Context) error {
	if _, end := s.source.machine.ring.Bounds(); s.own == nil && s.cursor.Index <= end {
		return nil
	}
	present, err := s.source.catchUp(ctx)
	if s.own != nil {
		s.own.stop()
	}
	switch {
	case err != nil:
		return err
	case s.own == nil:
		return checkReached(s.cursor.Index, present.Index)
	case s.call == nil:
		s.call = (*s.source.machine.history.Load()).Start()
	}
	s.caughtUp = present.Index
	return nil
}

// passNext delivers or skips the next commands in the ring, or handles a gap.
func (s *localSubscription) passNext(ctx context.Context) error {
	s.cursor.Release(s.to.handled())
	next, err := s.cursor.Next(ctx)
	if gap, ok := errors.AsType[*feed.Gap](err); ok {
		return s.passGap(ctx, gap)
	}
	for k := range next {
		isOld, err := s.skipIfOld(ctx, hooks.PositionOf(next[k].Command))
		if err == nil && !isOld {
			err = s.to.send(&next[k], s.source.machine.loadOrigin())
		}
		if err != nil {
			return err
		}
	}
	return err
}

// passGap handles commands that the ring lacks. It skips them if they precede the subscription.
// Otherwise it continues the subscription from any member that keeps them (Options.HistoryBytes).
// If neither is possible, it returns an error.
func (s *localSubscription) passGap(ctx context.Context, gap *feed.Gap) error {
	isOld, err := s.skipIfOld(ctx, gap.Position)
	m, isStartKnown := s.source.machine, s.cursor.Index >= s.caughtUp
	switch {
	case err != nil || isOld:
		return err
	case m.cfg.HistoryBytes == 0 || !isStartKnown:
		return missed(gap.Error(), s.cursor.Index, gap.Index)
	}
	s.cursor.Release(math.MaxUint64) // the rest of the subscription no longer uses this ring
	return s.source.others.followHistory(ctx, s.to, s.cursor.Index, m.loadOrigin())
}

// skipIfOld skips the entries up to p if they precede the call of Subscribe, and reports whether it
// has skipped them. Comparing with caughtUp is not enough: the member caught up some time after
// that call, so the last commands before caughtUp may be newer than the call.
func (s *localSubscription) skipIfOld(ctx context.Context, p hooks.Position) (bool, error) {
	if p.Index > s.caughtUp {
		return false, nil
	}
	if isOld, err := s.call.IsAfter(ctx, p); !isOld {
		return false, err
	}
	// Never skip a command that this value has proposed since the call of Subscribe. If the index of
	// one of these commands is unknown, the check of the timestamp above has to suffice.
	if first, _ := s.own.first(ctx, s.to.cfg.AskTimeout); p.Index >= first {
		return false, nil
	}
	s.cursor.Index = max(s.cursor.Index, p.Index)
	s.cursor.Release(p.Index)
	return true, nil
}
