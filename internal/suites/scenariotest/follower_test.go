package scenariotest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

type applied = raftactor.Applied[command, receipt]

// A follower is a cache that a program keeps of a group. It follows in turns with Value.Follow and
// with an actor, pauses, and resumes at its cursor, even after a restart of the program. It
// requires each command once and in order, with its result, or a true gap. It is safe for
// concurrent use.
type follower struct {
	name string
	// findsAll: it runs only while all members are healthy.
	findsAll bool
	// hurry ends a pause.
	hurry chan struct{}

	mu    sync.Mutex
	saved bookmark // guarded by mu
}

// A bookmark is a follower's place. The zero value is the beginning of a group.
type bookmark struct {
	cursor string
	// length is that of the list at the cursor.
	length int
	// hasGap: the follower needs a new state.
	hasGap bool
}

func (f *follower) String() string { return f.name }

// followerOf returns the same follower in all runs of a program.
func (p *program) followerOf(g *group) *follower {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.followers == nil {
		p.followers = map[*group]*follower{}
	}
	if p.followers[g] == nil {
		p.followers[g] = &follower{
			name: fmt.Sprintf("the follower of %v at %v", g, p), hurry: make(chan struct{}, 1),
		}
	}
	return p.followers[g]
}

// run follows a replica until that ends.
func (f *follower) run(ctx context.Context, r *replica) {
	for ctx.Err() == nil && !r.hasEnded() {
		following, cancel := context.WithTimeout(ctx, time.Second<<rand.N(7))
		err := f.follow(following, r, func() {
			if rand.N(128) == 0 {
				sleep(following, time.Millisecond<<rand.N(10))
			}
		})
		if s := r.program.scenario; s.isCalm && err != nil && following.Err() == nil &&
			!errors.Is(err, raft.ErrClosed) && !s.isOverloaded.Load() {
			s.report("calm: %v has the error %v", f, err)
		}
		cancel()
		select {
		case <-time.After(resumePause << rand.N(7)):
		case <-f.hurry:
		case <-r.Done():
		case <-ctx.Done():
		}
	}
}

// follow runs one subscription, and calls afterCommand for each of its commands. If the last
// one has ended with a gap, it gets a new state instead.
func (f *follower) follow(ctx context.Context, r *replica, afterCommand func()) error {
	from := f.load()
	if from.hasGap || from.cursor == "" && r.group.isImported {
		return f.fetchState(ctx, r)
	}
	subscribe := r.followInLoop
	if rand.N(2) == 0 {
		subscribe = r.followWithActor
	}
	err := subscribe(ctx, from.cursor, func(m *applied) {
		f.onCommand(r, m)
		afterCommand()
	})
	if errors.Is(err, raft.ErrCompacted) {
		r.checkGap(f, f.load().cursor, err, f.findsAll)
		f.save(bookmark{hasGap: true})
	}
	return err
}

// catchUp is follow, but ends at the latest command.
func (f *follower) catchUp(ctx context.Context, r *replica) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return f.follow(ctx, r, func() {
		if r.group.ledger.indexAfter(indexIn(f.load().cursor)) == 0 {
			cancel()
		}
	})
}

func (r *replica) followInLoop(ctx context.Context, cursor string, take func(*applied)) error {
	for record, err := range r.Follow(ctx, cursor) {
		if err != nil && record.Cursor == "" {
			return err
		}
		c, errCommand := record.Command()
		if err = errors.Join(err, errCommand); err != nil || !record.Time.Equal(c.Time) {
			r.program.scenario.report(
				"streams: Follow of %v has the time %v and the error %v for %+v",
				r, record.Time, err, c.Meta)
			return err
		}
		take(&applied{
			Index: record.Index, Cursor: record.Cursor, Command: c, Result: record.Result,
			Err: record.Err,
		})
	}
	r.program.scenario.report("streams: Follow of %v ends without a cause", r)
	return nil
}

func (r *replica) followWithActor(ctx context.Context, cursor string, take func(*applied)) error {
	ended, root := make(chan error, 1), r.run.system.Root
	subscriber := root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case *actor.Started:
			r.SubscribeFrom(c, cursor)
		case *applied:
			take(m)
		case *raftactor.SubscriptionEnded:
			if m.Cursor != "" {
				r.program.scenario.report("streams: a subscriber of %v cannot decode: %v", r, m.Err)
			}
			ended <- m.Err
		}
	}))
	defer func() {
		if err := root.StopFuture(subscriber).Wait(); err != nil {
			r.program.scenario.report("streams: a subscriber of %v does not stop: %v", r, err)
		}
	}()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// fetchState requires that the cursor of a query is exactly that of its answer.
func (f *follower) fetchState(ctx context.Context, r *replica) error {
	state, cursor, err := latestQuery.GetWithCursor(ctx, r.value, false)
	if err != nil {
		return err
	}
	last, next := r.group.ledger.at(state.Length), r.group.ledger.at(state.Length+1)
	index := indexIn(cursor)
	if state != last.result || index < last.Index || next.Index != 0 && next.Index <= index {
		r.program.scenario.report("streams: %v gets %v with the cursor %s, between %+v and %+v", f,
			state, cursor, last, next)
	}
	f.save(bookmark{cursor: cursor, length: state.Length})
	return nil
}

// onCommand takes what must be the command after the saved cursor.
func (f *follower) onCommand(r *replica, m *applied) {
	s, g, at := r.program.scenario, r.group, f.load()
	want := g.ledger.indexAfter(indexIn(at.cursor))
	if m.Index != want || m.Command.Index != want || indexIn(m.Cursor) != want {
		s.report("streams: %v gets the index %d with the cursor %s, want %d", f, m.Index, m.Cursor,
			want)
	}
	_, isRefused := errors.AsType[*raftactor.CommandError](m.Err)
	if isRefused != m.Command.IsRefused {
		s.report("streams: %v gets the error %v for %+v", f, m.Err, m.Command.Meta)
	}
	if m.Err == nil {
		at.length++
		got := entry{m.Command.Meta, m.Command.appended(), m.Result.digest}
		if want := g.ledger.at(at.length); got != want {
			s.report("streams: %v gets %+v, want %+v", f, got, want)
		}
	}
	s.feedCounts.add(r, m.Index)
	f.save(bookmark{cursor: m.Cursor, length: at.length})
}

func (f *follower) load() bookmark {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.saved
}

func (f *follower) save(b bookmark) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.saved = b
}

// checkComplete returns an error if the follower lacks a command that a member has applied.
func (f *follower) checkComplete(g *group) error {
	at := f.load()
	if next := g.ledger.indexAfter(indexIn(at.cursor)); next != 0 || at.hasGap {
		return fmt.Errorf("streams: %v stays at %+v, before the index %d", f, at, next)
	}
	return nil
}

// indexIn returns the index of a cursor, or zero for the empty one. Programs store cursors, so
// their format is fixed.
func indexIn(cursor string) uint64 {
	_, digits, _ := strings.Cut(cursor, "-")
	index, _ := strconv.ParseUint(digits, 16, 64)
	return index
}

// withIndex returns a cursor of the same group.
func withIndex(cursor string, index uint64) string {
	group, _, _ := strings.Cut(cursor, "-")
	return fmt.Sprintf("%s-%016x", group, index)
}
