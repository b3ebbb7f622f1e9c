package reenter

import (
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// streamTo sends the numbers below count to an actor that resumes after a panic, and returns those
// that it has got. receive gets all messages, and the number of those that the sender has sent.
func streamTo(t *testing.T, count int, receive func(ctx actor.Context, sent int)) (got []int) {
	synctest.Test(t, func(t *testing.T) {
		system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
			return slog.New(slog.DiscardHandler)
		}))
		defer system.Shutdown()
		var sent atomic.Int64
		done := make(chan struct{})
		send := func(s *Stream) {
			defer close(done)
			for k := 0; k < count && s.Send(k, 128); k++ {
				sent.Add(1)
			}
			s.Flush()
		}
		resumes := actor.NewOneForOneStrategy(10, time.Second, func(any) actor.Directive {
			return actor.ResumeDirective
		})
		pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				i := Of(ctx)
				go send(i.Stream(i.Life()))
			case int:
				got = append(got, m)
			}
			receive(ctx, int(sent.Load()))
		}, actor.WithGuardian(resumes)))
		<-done
		_ = system.Root.StopFuture(pid).Wait() // it may have stopped itself
		time.Sleep(time.Minute)                // for the throttle of dead letters
	})
	return got
}

func expectNumbersBelow(t *testing.T, got []int, count int) {
	t.Helper()
	if len(got) != count || !slices.IsSorted(got) || got[count-1] != count-1 {
		t.Errorf("got %d numbers, want those below %d in order", len(got), count)
	}
}

func TestNoMessageFollowsAStop(t *testing.T) {
	expectNumbersBelow(t, streamTo(t, 10_000, func(ctx actor.Context, _ int) {
		if ctx.Message() == 5000 {
			ctx.Stop(ctx.Self())
		}
	}), 5001)
}

func TestAStreamGoesOnAfterAPanic(t *testing.T) {
	expectNumbersBelow(t, streamTo(t, 10_000, func(ctx actor.Context, _ int) {
		if ctx.Message() == 5000 {
			panic("a bug")
		}
	}), 10_000)
}

func TestTheMailboxHasItsTurnsBesideABacklog(t *testing.T) {
	const count = 50_000
	last, servedAt := 0, count
	streamTo(t, count, func(ctx actor.Context, _ int) {
		switch m := ctx.Message().(type) {
		case int:
			if last = m; m == 1000 {
				ctx.Send(ctx.Self(), "from the mailbox")
			}
		case string:
			servedAt = last
		}
	})
	if servedAt > 1000+10*runTurnsMax {
		t.Errorf("a message from number 1000 has waited until %d", servedAt)
	}
}

func TestASenderIsHardlyAheadOfASlowActor(t *testing.T) {
	streamTo(t, 20, func(ctx actor.Context, sent int) {
		if m, ok := ctx.Message().(int); ok {
			if time.Sleep(10 * time.Millisecond); sent > m+2 {
				t.Errorf("%d messages were sent before number %d", sent, m)
			}
		}
	})
}

// The turn of one stream must not take the pause of the other.
func TestTwoBacklogsAndTheMailboxTakeTurns(t *testing.T) {
	const count = 200
	turns, secondTurns, servedAt := 0, 0, 2*count
	streamTo(t, count, func(ctx actor.Context, _ int) {
		switch ctx.Message().(type) {
		case *actor.Started:
			i := Of(ctx)
			second := i.Stream(i.Life())
			go func() {
				for range count {
					second.Send(true, 128)
				}
			}()
		case int, bool:
			if turns++; turns == 10 {
				ctx.Send(ctx.Self(), "from the mailbox")
			}
			if turns <= 100 && ctx.Message() == true {
				secondTurns++
			}
			time.Sleep(10 * time.Millisecond)
		case string:
			servedAt = turns
		}
	})
	if secondTurns < 40 || secondTurns > 60 {
		t.Errorf("one of two streams has had %d of the first 100 turns", secondTurns)
	}
	if servedAt > 20 {
		t.Errorf("a message from turn 10 has waited until %d", servedAt)
	}
}
