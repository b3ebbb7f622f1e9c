package looptest_test

import (
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/raftpb"
)

func TestTheSenderOfASubscribeGetsOneReply(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	for _, from := range []uint64{0, 1} {
		subscriber := actortest.NewInbox(f.System)
		in := f.Ask(leader, &raftpb.Subscribe{Subscriber: subscriber.PID, FromIndex: from})
		f.Apply(leader, "b")
		actortest.Done[*raftpb.SubscriptionEnded](f, leader,
			&raftpb.Unsubscribe{Subscriber: subscriber.PID})
		actortest.Only[*raftpb.SubscriptionStarted](f, in)
		if got := subscriber.All(); len(got) < 3 {
			t.Errorf("the subscriber got %v, want the start, commands and the end", got)
		}
	}
	missing := f.Ask(leader, &raftpb.Subscribe{Subscriber: f.System.NewLocalPID("missing")})
	f.Rejected(missing, raftpb.Code_INVALID, raftpb.Outcome_NOT_APPLIED)

	both := actortest.NewInbox(f.System)
	f.System.Root.RequestWithCustomSender(f.PIDs[leader], &raftpb.Subscribe{Subscriber: both.PID},
		both.PID)
	actortest.Only[*raftpb.SubscriptionStarted](f, both)
}

func TestTheSenderOfASubscribeLearnsOfCompaction(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	f.SpawnFounders()
	f.Apply(f.Elect(), "a")
	actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
	request := &raftpb.Subscribe{Subscriber: actortest.NewInbox(f.System).PID, FromIndex: 1}
	if got := actortest.Done[*raftpb.SubscriptionEnded](f, 1,
		request); got.Reason != raftpb.SubscriptionEnded_SNAPSHOT {
		t.Errorf("got %v, want SNAPSHOT", got)
	}
}

// A stuckConnection is the process of a subscriber whose connection takes a message for each token.
type stuckConnection struct {
	actortest.Inbox
	tokens chan struct{}
}

func (c *stuckConnection) SendWhenRoom(to *actor.PID, message any) {
	<-c.tokens
	c.SendUserMessage(to, message)
}

func TestCommandsForAStuckConnectionStayInTheLog(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const count, size = 20, 1 << 20
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	last := uint64(0)
	for range count {
		last = f.Apply(1, strings.Repeat("x", size)).Index
	}
	c := &stuckConnection{tokens: make(chan struct{})}
	defer close(c.tokens)
	f.System.ProcessRegistry.RegisterAddressResolver(func(*actor.PID) (actor.Process, bool) {
		return c, true
	})
	delivery.Start(f.System)
	subscriber := actor.NewPID("far:1", "subscriber")
	f.System.Root.Send(f.PIDs[1], &raftpb.Subscribe{Subscriber: subscriber, FromIndex: 1})
	f.Pass(5)
	end := f.Ask(1, &raftpb.Unsubscribe{Subscriber: subscriber}).Wait(t).(*raftpb.SubscriptionEnded)
	if queued := count - (last + 1 - end.ResumeIndex); queued != subscribe.QueuedBytesMax/size {
		t.Errorf("%d commands have left the log, want %d", queued, subscribe.QueuedBytesMax/size)
	}
}
