package remotetest

import (
	"crypto/rand"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// defaultCredit is the credit of a Subscribe that names none. backlog is a number of commands that
// needs two renewals.
const defaultCredit, backlog = 1024, 2500

// fillBacklog proposes commands until a value of openSum has backlog of them.
func fillBacklog(t *testing.T, v *sum) {
	for range backlog - 2 {
		v.Submit(t.Context(), 1)
	}
	increment(t, v)
}

// A tally counts the commands of a subscription.
type tally struct{ atomic.Int64 }

func (c *tally) Receive(ctx actor.Context) {
	if _, ok := ctx.Message().(*raft.Applied); ok {
		c.Add(1)
	}
}

// expectAfter wants a number of commands after a pause in fake time.
func (c *tally) expectAfter(t *testing.T, pause time.Duration, want int64) {
	t.Helper()
	time.Sleep(pause)
	if got := c.Load(); got != want {
		t.Fatalf("got %d commands, want %d", got, want)
	}
}

// A renewalScene is a member with a backlog, and the actor system of its subscribers.
type renewalScene struct {
	world  *simtest.World
	system *actor.ActorSystem
	member *actor.PID
}

func (s renewalScene) subscribe(props *actor.Props, m *raft.Subscribe) *actor.PID {
	pid := s.system.Root.Spawn(props)
	s.system.Root.RequestWithCustomSender(s.member, m, pid)
	return pid
}

// A router passes each message to some of its routees in turn. Like a router of Proto.Actor, whose
// package needs a further module, it is a process and no actor.
type router struct {
	system  *actor.ActorSystem
	routees []*actor.PID
	copies  int
	sent    atomic.Int64
}

func (r *router) SendUserMessage(_ *actor.PID, posted any) {
	for range r.copies {
		r.system.Root.Send(r.routees[int(r.sent.Add(1))%len(r.routees)], posted)
	}
}
func (*router) SendSystemMessage(*actor.PID, any) {}
func (*router) Stop(*actor.PID)                   {}

// subscribeRouter subscribes a router with three routees, of which copies get each message.
func (s renewalScene) subscribeRouter(got *tally, copies int) {
	r := &router{system: s.system, copies: copies}
	for range 3 {
		r.routees = append(r.routees, s.system.Root.Spawn(actor.PropsFromFunc(got.Receive)))
	}
	pid, _ := s.system.ProcessRegistry.Add(r, rand.Text())
	s.system.Root.RequestWithCustomSender(s.member, &raft.Subscribe{FromIndex: 1}, pid)
}

func locallyAndOverTheLink(t *testing.T, test func(*testing.T, renewalScene)) {
	for _, place := range []string{"local", "link"} {
		t.Run(place, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				o, system := ownPort(t), w.System()
				fillBacklog(t, openSum(t, system, "g", o))
				if place == "link" {
					system = w.System()
					openSum(t, system, "h", ownPort(t))
				}
				test(t, renewalScene{w, system, actor.NewPID(o.Address, "raft/g/1")})
			})
		})
	}
}

func TestASubscriberWithoutCreditGetsAllCommands(t *testing.T) {
	locallyAndOverTheLink(t, func(t *testing.T, s renewalScene) {
		var single, pool, broadcast tally
		s.subscribe(actor.PropsFromFunc(single.Receive), &raft.Subscribe{FromIndex: 1})
		s.subscribeRouter(&pool, 1)
		s.subscribeRouter(&broadcast, 3)
		single.expectAfter(t, time.Second, backlog)
		pool.expectAfter(t, 0, backlog)
		broadcast.expectAfter(t, 0, 3*backlog)
	})
}

// The subscriber blocks in each credit, long enough for several Touches. Their answers must renew
// the credit only once.
func TestOnlyOneCreditWaitsForASlowSubscriber(t *testing.T) {
	locallyAndOverTheLink(t, func(t *testing.T, s renewalScene) {
		var posted postedCommands
		proceed := make(chan struct{})
		defer close(proceed)
		s.subscribe(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Touch:
				time.Sleep(100 * time.Millisecond) // the credit ends before the next answer
			case *raft.Applied:
				if m.Number%defaultCredit == 1 {
					<-proceed
				}
			}
		}, actor.WithMailbox(actor.Unbounded(&posted))), &raft.Subscribe{FromIndex: 1})
		for _, want := range []int64{defaultCredit, 2 * defaultCredit, backlog} {
			posted.expectAfter(t, 20*time.Second, want)
			proceed <- struct{}{}
		}
	})
}

// postedCommands is the middleware of a mailbox that counts the commands which enter it.
type postedCommands struct{ tally }

func (p *postedCommands) MessagePosted(posted any) {
	if _, ok := actor.UnwrapEnvelopeMessage(posted).(*raft.Applied); ok {
		p.Add(1)
	}
}
func (*postedCommands) MailboxStarted()     {}
func (*postedCommands) MessageReceived(any) {}
func (*postedCommands) MailboxEmpty()       {}

// droppingTouches returns middleware that drops each Touch while isDropping is true.
func droppingTouches(isDropping *atomic.Bool) actor.PropsOption {
	return actor.WithReceiverMiddleware(func(next actor.ReceiverFunc) actor.ReceiverFunc {
		return func(ctx actor.ReceiverContext, e *actor.MessageEnvelope) {
			if _, isTouch := e.Message.(*actor.Touch); !isTouch || !isDropping.Load() {
				next(ctx, e)
			}
		}
	})
}

func TestALostTouchIsRepeatedAndReported(t *testing.T) {
	sampletest.SkipIfQuick(t)
	locallyAndOverTheLink(t, func(t *testing.T, s renewalScene) {
		var got tally
		var isDropping atomic.Bool
		var warnings atomic.Int64
		s.world.OnLogRecord(func(record string) {
			if strings.Contains(record, "a subscription is paused") {
				warnings.Add(1)
			}
		})
		isDropping.Store(true)
		s.subscribe(actor.PropsFromFunc(got.Receive, droppingTouches(&isDropping)),
			&raft.Subscribe{FromIndex: 1})
		time.Sleep(6 * time.Minute)
		got.expectAfter(t, time.Second, defaultCredit)
		isDropping.Store(false)
		time.Sleep(6 * time.Minute)
		got.expectAfter(t, time.Second, backlog)
		if n := warnings.Load(); n != 1 {
			t.Errorf("got %d warnings, want 1", n)
		}
	})
}

func TestASubscriberThatNamesCreditGetsNoRenewal(t *testing.T) {
	locallyAndOverTheLink(t, func(t *testing.T, s renewalScene) {
		var counting, weighing, granting tally
		s.subscribe(actor.PropsFromFunc(counting.Receive),
			&raft.Subscribe{FromIndex: 1, Credit: defaultCredit})
		s.subscribe(actor.PropsFromFunc(weighing.Receive),
			&raft.Subscribe{FromIndex: 1, CreditBytes: 1 << 30})
		s.subscribe(actor.PropsFromFunc(func(ctx actor.Context) {
			granting.Receive(ctx)
			if m, ok := ctx.Message().(*raft.Applied); ok && m.Number == 512 {
				time.Sleep(time.Second) // the Touch is in the mailbox by now
				ctx.Request(s.member, &raft.GrantCredit{UpTo: m.Number + defaultCredit})
			}
		}), &raft.Subscribe{FromIndex: 1})
		counting.expectAfter(t, 20*time.Second, defaultCredit)
		weighing.expectAfter(t, 0, defaultCredit)
		granting.expectAfter(t, 0, 512+defaultCredit)
	})
}

func TestAnEndedSubscriptionSendsNoTouch(t *testing.T) {
	locallyAndOverTheLink(t, func(t *testing.T, s renewalScene) {
		var touches atomic.Int64
		var toucher atomic.Pointer[actor.PID]
		pid := s.subscribe(actor.PropsFromFunc(func(actor.Context) {},
			actor.WithReceiverMiddleware(func(actor.ReceiverFunc) actor.ReceiverFunc {
				return func(_ actor.ReceiverContext, e *actor.MessageEnvelope) {
					if _, isTouch := e.Message.(*actor.Touch); isTouch {
						touches.Add(1)
						toucher.Store(e.Sender)
					}
				}
			})), &raft.Subscribe{FromIndex: 1})
		time.Sleep(time.Second)
		s.system.Root.Send(s.member, &raft.Unsubscribe{Subscriber: pid})
		time.Sleep(20 * time.Second)
		if n := touches.Load(); n != 1 {
			t.Fatalf("got %d Touches, want 1", n)
		}
		if _, exists := s.system.ProcessRegistry.GetLocal(toucher.Load().Id); exists {
			t.Error("the sender of the Touch is still registered")
		}
	})
}
