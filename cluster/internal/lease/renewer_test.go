package lease

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/internal/harness/simtest"
)

const waitMax = time.Minute

// An idleUser records its newest lease, and has no shards.
type idleUser struct{ newest atomic.Pointer[Lease] }

func (u *idleUser) SetLease(l *Lease) { u.newest.Store(l) }

func (*idleUser) CountShards() (all, queued int) { return 0, 0 }

func TestASuspectedLeaseIsNotRenewed(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		r, held := startRenewer(t, time.Second,
			func(s *roster.State, c roster.Command) (roster.Epoch, error) {
				if c.Op == roster.OpResume {
					return 0, errors.New("lost")
				}
				return roster.Apply(s, c)
			})
		if _, err := r.Group.Propose(t.Context(),
			roster.Command{Op: roster.OpSuspect, Lease: held.ID}); err != nil {
			t.Fatal(err)
		}
		if !clock.Poll(waitMax, func() bool { return !held.IsValid() }) {
			t.Error("the lease lasts")
		}
	})
}

func TestALeaseLastsFromTheStartOfItsRead(t *testing.T) {
	t.Parallel()
	const duration = time.Hour
	applying, proceed := make(chan struct{}), make(chan struct{})
	apply := func(s *roster.State, c roster.Command) (roster.Epoch, error) {
		if c.Op == roster.OpDrain { // it holds up the read
			applying <- struct{}{}
			<-proceed
		}
		return roster.Apply(s, c)
	}
	r, held := startRenewer(t, duration, apply)
	var got, limit clock.Instant
	isEarly := clock.Poll(waitMax, func() bool {
		// On a busy host, the read may begin after the pause.
		before := held.until.Load()
		go func() { _, _ = r.Group.Propose(t.Context(), roster.Command{Op: roster.OpDrain}) }()
		<-applying
		r.Router.Update(&roster.State{})
		time.Sleep(100 * time.Millisecond)
		limit = clock.Now() + duration - duration/100
		proceed <- struct{}{}
		clock.Poll(waitMax, func() bool { return held.until.Load() != before })
		got = clock.Instant(held.until.Load())
		return got < limit
	})
	if !isEarly {
		t.Errorf("the lease lasts until %v, want less than %v", got, limit)
	}
}

// startRenewer runs a renewer without an expirer, and waits for its first lease.
func startRenewer(
	t *testing.T, duration time.Duration,
	apply func(*roster.State, roster.Command) (roster.Epoch, error),
) (*Renewer, *Lease) {
	var system *actor.ActorSystem
	if w := simtest.Of(t); w != nil {
		system = w.System()
	} else {
		discard := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
		system = actor.NewActorSystem(actor.WithLoggerFactory(discard))
	}
	user := &idleUser{}
	g, err := raftactor.Open(system, "test", raftactor.Options{}, apply)
	if err != nil {
		t.Fatal(err)
	}
	r := &Renewer{
		Group: g, Router: routing.NewRouter(system, nil), User: user,
		Logger: slog.New(slog.DiscardHandler), OnLost: func() {},
		MayJoin: func(context.Context) bool { return true }, IsCutOff: func() bool { return false },
		Applicant: roster.Applicant{Duration: duration},
	}
	var running sync.WaitGroup
	running.Go(func() { r.Run(t.Context()) })
	t.Cleanup(func() {
		running.Wait()
		_ = g.Close(context.Background())
	})
	var held *Lease
	if !clock.Poll(waitMax, func() bool { held = user.newest.Load(); return held != nil }) {
		t.Fatal("got no lease")
	}
	return r, held
}
