package raft

import (
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/async"
)

func TestTheSenderOfASubscribeGetsOneReply(t *testing.T) {
	f, leader := newGroup(t)
	f.apply(leader, "a")
	for _, from := range []uint64{0, 1} {
		subscriber := newInbox(f.system)
		in := f.ask(leader, &Subscribe{Subscriber: subscriber.pid, FromIndex: from})
		f.apply(leader, "b")
		done[*SubscriptionEnded](f, leader, &Unsubscribe{Subscriber: subscriber.pid})
		only[*SubscriptionStarted](f, in)
		if got := subscriber.all(); len(got) < 3 {
			t.Errorf("the subscriber got %v, want the start, commands and the end", got)
		}
	}
	missing := f.ask(leader, &Subscribe{Subscriber: f.system.NewLocalPID("missing")})
	f.rejected(missing, Code_INVALID, Outcome_NOT_APPLIED)

	both := newInbox(f.system)
	f.system.Root.RequestWithCustomSender(f.pids[leader], &Subscribe{Subscriber: both.pid}, both.pid)
	only[*SubscriptionStarted](f, both)
}

func TestTheSenderOfASubscribeLearnsOfCompaction(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.RetainEntries = -1 }
	f.spawnFounders()
	f.apply(f.elect(), "a")
	done[*SnapshotTaken](f, 1, &TakeSnapshot{})
	request := &Subscribe{Subscriber: newInbox(f.system).pid, FromIndex: 1}
	if got := done[*SubscriptionEnded](f, 1, request); got.Reason != SubscriptionEnded_SNAPSHOT {
		t.Errorf("got %v, want SNAPSHOT", got)
	}
}

// A stuckConnection is the process of a subscriber whose connection takes a message for each token.
type stuckConnection struct {
	inbox
	tokens chan struct{}
}

func (c *stuckConnection) SendWhenRoom(to *actor.PID, message any) {
	<-c.tokens
	c.SendUserMessage(to, message)
}

func TestCommandsForAStuckConnectionStayInTheLog(t *testing.T) {
	const count, size = 20, 1 << 20
	f := newFixture(t, 1)
	f.spawnFounders()
	f.elect()
	last := uint64(0)
	for range count {
		last = f.apply(1, strings.Repeat("x", size)).Index
	}
	c := &stuckConnection{tokens: make(chan struct{})}
	defer close(c.tokens)
	f.system.ProcessRegistry.RegisterAddressResolver(func(*actor.PID) (actor.Process, bool) {
		return c, true
	})
	async.Start(f.system)
	subscriber := actor.NewPID("far:1", "subscriber")
	f.system.Root.Send(f.pids[1], &Subscribe{Subscriber: subscriber, FromIndex: 1})
	f.pass(5)
	end := f.ask(1, &Unsubscribe{Subscriber: subscriber}).wait(t).(*SubscriptionEnded)
	if queued := count - (last + 1 - end.ResumeIndex); queued != subscribe.QueuedBytesMax/size {
		t.Errorf("%d commands have left the log, want %d", queued, subscribe.QueuedBytesMax/size)
	}
}
