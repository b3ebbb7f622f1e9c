package scenariotest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	raft "example.com/raftactor/actor"
)

// checkFeed requires that the followers of a healthy group catch up, and that its history is whole.
func (s *scenario) checkFeed(g *group) {
	s.awaitFollowers(g)
	for _, p := range s.members {
		g.custody.onRecovered(p)
	}
	s.audit(g)
}

func (s *scenario) awaitFollowers(g *group) {
	inParallel(replicasOf(g, s.all), func(r *replica) {
		f := r.streams.follower
		if err := await(repairTime, func(context.Context) error {
			err := f.checkComplete(g)
			if err != nil && len(f.hurry) == 0 {
				f.hurry <- struct{}{}
			}
			return err
		}); err != nil {
			s.report("%v", err)
		}
	})
}

// audit replays a healthy group at any program, from its beginning or from the last true gap. The
// followers seldom fall so far behind, and would not notice what the faults did to older files.
func (s *scenario) audit(g *group) {
	r := s.all[rand.N(len(s.all))].replicaOf(g)
	f := r.newReplay("audit")
	f.findsAll = true
	if err := await(repairTime, func(ctx context.Context) error {
		if f.checkComplete(g) == nil {
			return nil
		}
		err := f.catchUp(ctx, r)
		if gap, ok := errors.AsType[*raft.CompactedError](err); ok {
			f.save(r.bookmarkAt(uint64(gap.FirstAvailable) - 1))
		}
		if err == nil || errors.Is(err, raft.ErrCompacted) {
			g.auditStart.Store(new(f.load()))
		}
		if lack := f.checkComplete(g); lack != nil {
			return fmt.Errorf("%w; error: %v", lack, err)
		}
		return nil
	}); err != nil {
		s.report("%v", err)
	}
}

// replay reads the history once, right after a program has opened the group. Other programs may be
// down or in trouble then, and it must wait for those that have a command.
func (r *replica) replay(ctx context.Context) {
	_ = r.newReplay("replay").catchUp(ctx, r) // it checks a gap itself
}

func (r *replica) newReplay(kind string) *follower {
	f := &follower{name: fmt.Sprintf("the %s of %v", kind, r)}
	if start := r.group.auditStart.Load(); start != nil {
		f.save(*start)
	}
	return f
}

// bookmarkAt takes the group's ID from the replica's follower, which must have caught up.
func (r *replica) bookmarkAt(index uint64) bookmark {
	return bookmark{
		cursor: withIndex(r.streams.follower.load().cursor, index),
		length: r.group.ledger.lengthAt(index),
	}
}

// onAllReady is called when all replicas are open and ready.
func (s *scenario) onAllReady() {
	for _, p := range s.all {
		p.outage.end()
	}
	for _, g := range s.groups {
		for _, r := range replicasOf(g, s.members) {
			g.custody.onSnapshot(r.program, r.status().GetSnapshot().GetIndex())
		}
	}
}

// mayHaveMissed reports whether a subscription may have waited for a program in vain. The loops of
// a value share subscriptions, so the wait may have begun as early as the value was opened.
func (r *replica) mayHaveMissed(other *program) bool {
	return time.Since(r.openedAt) >= patience &&
		(r.program.outage.outlastsPatience() || other.outage.outlastsPatience())
}

// checkGap reports a gap after a cursor, unless no running member can have the next command, or
// any other command before the oldest one that the error offers. With findsAll, no member is away.
func (r *replica) checkGap(who fmt.Stringer, cursor string, gap error, findsAll bool) {
	s, g := r.program.scenario, r.group
	s.logf("  %v has a gap after %q: %v", who, cursor, gap)
	s.feedCounts.gaps.Add(1)
	switch next := g.ledger.indexAfter(indexIn(cursor)); {
	case g.isDoomed.Load():
	case (s.isCalm || s.isDeploying.Load()) && !g.custody.mayBeLost(next):
		s.report("streams: %v has a gap without a fault: %v", who, gap)
	case next == 0:
		s.report("streams: %v has a gap after the last command: %v", who, gap)
	default:
		isAway := func(p *program) bool { return !findsAll && r.mayHaveMissed(p) }
		end := next + 1
		if compacted, ok := errors.AsType[*raft.CompactedError](gap); ok {
			end = max(end, uint64(compacted.FirstAvailable))
		}
		for ; next != 0 && next < end; next = g.ledger.indexAfter(next) {
			if err := g.custody.checkGap(next, isAway); err != nil {
				s.report("streams: %v has a gap, although %v: %v", who, err, gap)
			}
		}
	}
}

// feedCounts show that the followers meet the hard cases. fromDisk and fromHoles are lower bounds.
type feedCounts struct {
	commands atomic.Int64
	// fromDisk counts the commands that no member had in memory. fromHoles counts those that a
	// follower has got although its own member had skipped them with a snapshot.
	fromDisk, fromHoles atomic.Int64
	gaps                atomic.Int64
}

// add counts a command that a follower has got.
func (c *feedCounts) add(r *replica, index uint64) {
	c.commands.Add(1)
	if r.group.custody.isOnlyOnDisk(index) {
		c.fromDisk.Add(1)
	}
	if r.group.custody.isInHole(r.program, index) {
		c.fromHoles.Add(1)
	}
}

func (c *feedCounts) String() string {
	return fmt.Sprintf("%d commands, %d from a disk, %d from holes, %d gaps", c.commands.Load(),
		c.fromDisk.Load(), c.fromHoles.Load(), c.gaps.Load())
}

func (c *feedCounts) check() error {
	if c.fromDisk.Load() == 0 || c.fromHoles.Load() == 0 {
		return fmt.Errorf("the followers have got %v, want some from a disk and from holes", c)
	}
	return nil
}
