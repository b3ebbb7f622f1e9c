package scenariotest

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// resumePause is the time after which a program begins a stream again that has ended.
const resumePause = 200 * time.Millisecond

// streams are the ways in which a program follows a replica.
type streams struct {
	watch, query, subscription stream
	follower                   *follower
	cancel                     context.CancelFunc
	// ended is closed when no stream runs or begins again.
	ended chan struct{}
}

// A stream checks the order of its elements. One goroutine or actor gives them to it.
type stream struct {
	name    string
	replica *replica
	// Any goroutine reads the other fields.

	// length is that of the list in the last element.
	length atomic.Int64
	// hasEnded: no element has followed the last end.
	hasEnded atomic.Bool
	// skips counts the states that Value.Watch has yielded in place of commands.
	skips atomic.Int64
}

func startStreams(r *replica) *streams {
	ctx, cancel := context.WithCancel(context.Background())
	all := &streams{
		watch:        stream{name: "Value.Watch", replica: r},
		query:        stream{name: "Query.Watch", replica: r},
		subscription: stream{name: "Subscribe", replica: r},
		follower:     r.program.followerOf(r.group),
		cancel:       cancel,
		ended:        make(chan struct{}),
	}
	var loops sync.WaitGroup
	loops.Go(func() { all.watch.repeat(ctx, all.watch.watchValue) })
	loops.Go(func() { all.query.repeat(ctx, all.query.watchQuery) })
	loops.Go(func() { all.subscription.repeat(ctx, all.subscription.subscribe) })
	loops.Go(func() { all.follower.run(ctx, r) })
	if rand.N(4) == 0 {
		loops.Go(func() { r.replay(ctx) })
	}
	go func() {
		loops.Wait()
		close(all.ended)
	}()
	return all
}

// finish requires that the streams of a closed value end by themselves.
func (all *streams) finish() {
	select {
	case <-all.ended:
	case <-time.After(closeTime):
		if r := all.watch.replica; r.ailment() == nil { // it may hold up Value.Watch
			r.program.scenario.report("streams: %v is closed, and a stream has no end", r)
		}
	}
	all.cancel()
	<-all.ended
}

// repeat follows the replica until that ends. follow returns the cause of its own end.
func (s *stream) repeat(ctx context.Context, follow func(context.Context) error) {
	for ctx.Err() == nil && !s.replica.hasEnded() {
		s.length.Store(0) // the next state may be from a member that is behind
		if follow(ctx) == nil {
			s.report("ends without a cause")
		}
		s.hasEnded.Store(true)
		sleep(ctx, resumePause)
	}
}

func (s *stream) watchValue(ctx context.Context) (err error) {
	defer func() {
		if cause := recover(); cause == errPoison { // the loop calls the apply function, too
			err = errPoison
		} else if cause != nil {
			panic(cause)
		}
	}()
	isFirst := true
	for change, err := range s.replica.Watch(ctx) {
		switch {
		case err != nil:
			return err
		case change.Command == nil:
			if !isFirst {
				s.skips.Add(1)
			}
			isFirst = false
			s.onState(change.State.digest())
		case !change.Command.IsRefused:
			s.onCommand(*change.Command, change.Result.digest)
			if got := change.State.digest(); got != change.Result.digest {
				s.report("has the state %v after the result %v", got, change.Result.digest)
			}
		}
	}
	return nil
}

func (s *stream) watchQuery(ctx context.Context) error {
	for answer, err := range latestQuery.Watch(ctx, s.replica.value, false) {
		if err != nil {
			return err
		}
		s.onState(answer)
	}
	return nil
}

func (s *stream) subscribe(ctx context.Context) error {
	ended, root := make(chan error, 1), s.replica.run.system.Root
	subscriber := root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case *actor.Started:
			s.replica.AskRead(c, func(l *list, err error) {
				if err != nil {
					ended <- err
					return
				}
				s.onState(l.digest())
				s.replica.Subscribe(c)
			})
		case *raftactor.Applied[command, receipt]:
			if !m.Command.IsRefused {
				s.onCommand(m.Command, m.Result.digest)
			}
		case *raftactor.SubscriptionEnded:
			ended <- m.Err
		}
	}))
	defer func() { _ = root.StopFuture(subscriber).Wait() }() // a Read function may hold it up
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// onState takes an element that may skip commands.
func (s *stream) onState(state digest) {
	s.hasEnded.Store(false)
	if last := int(s.length.Swap(int64(state.Length))); state.Length < last {
		s.report("goes back from the length %d to %d", last, state.Length)
	}
	if want := s.replica.group.ledger.at(state.Length).result; state != want {
		s.report("has the state %v, want %v", state, want)
	}
}

// onCommand takes an element that must be the next command.
func (s *stream) onCommand(c command, result digest) {
	want := s.replica.group.ledger.at(int(s.length.Add(1)))
	if got := (entry{c.Meta, c.appended(), result}); got != want {
		s.report("has the command %+v, want %+v", got, want)
	}
}

func (s *stream) report(format string, args ...any) {
	s.replica.program.scenario.report("streams: %s of %v %s", s.name, s.replica,
		fmt.Sprintf(format, args...))
}

// await returns nil if all streams reach the commands that are acknowledged now. With mayEnd,
// an end with a cause will do.
func (all *streams) await(limit time.Duration, mayEnd bool) error {
	want := all.watch.replica.group.length()
	check := func(s *stream) error {
		hasEnded := s.replica.hasEnded() || mayEnd && s.hasEnded.Load()
		if got := int(s.length.Load()); got < want && !hasEnded {
			return fmt.Errorf("%s of %v stays at the length %d of %d", s.name, s.replica, got, want)
		}
		return nil
	}
	return await(limit, func(context.Context) error {
		return cmp.Or(check(&all.query), check(&all.subscription), check(&all.watch))
	})
}
