package looptest_test

import (
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// guardianOf is the PID of the guardian of a system's actors, which panics at every message.
func guardianOf(f *actortest.Fixture) *actor.PID {
	f.Helper()
	var guardian *actor.PID
	f.System.Root.WithGuardian(
		actor.DefaultSupervisorStrategy()).Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			guardian = ctx.Parent()
		}
	}, actor.WithMailbox(f.Scheduler.New(mailbox.Options{}))))
	f.Settle()
	if guardian == nil || !strings.HasPrefix(guardian.Id, "guardian") {
		f.Fatalf("got %v, want a guardian", guardian)
	}
	return guardian
}

// No sender of a request can harm a member.
func TestAMemberSurvivesWhoeverAsks(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	follower := f.Others(leader)[0]
	published := 0
	f.System.EventStream.Subscribe(func(event any) {
		switch event.(type) {
		case *raftpb.Proposed, *raftpb.Status, *raftpb.Applied, *raftpb.SubscriptionStarted,
			*raftpb.SubscriptionEnded, *raftpb.Rejected, *actor.DeadLetterEvent:
			published++
			panic("a handler of events")
		}
	})
	local := func(id string) *actor.PID { return actor.NewPID(f.System.Address(), id) }
	senders := map[string]*actor.PID{
		"a guardian": guardianOf(f), "missing": local("missing"), "the event stream": local("eventstream"),
		"the dead letters": local("deadletter"), "itself": f.PIDs[leader],
		"its applier":                   local(actorname.MemberName("g", leader) + "/applier"),
		"its subscriptions":             local(f.PIDs[leader].Id + "/subscriptions"),
		"of a system that is not there": actor.NewPID("elsewhere:1", "x"),
		"empty":                         {},
	}
	requests := func() []any {
		return []any{
			&raftpb.Propose{Command: []byte("b")}, &raftpb.Query{},
			&raftpb.Query{Consistency: raftpb.Consistency_LOCAL}, &raftpb.Query{Consistency: 99},
			&raftpb.AwaitReady{},
			&raftpb.OpenSession{}, &raftpb.GetStatus{}, &raftpb.TakeSnapshot{},
			&raftpb.ChangeMembers{}, &raftpb.TransferLeadership{Target: 99},
			&raftpb.Subscribe{FromIndex: 1},
			&raftpb.GrantCredit{UpTo: 9999}, &raftpb.Unsubscribe{}, &raftpb.Subscribe{},
			&raftpb.Applied{}, &raftpb.Rejected{},
		}
	}
	for name, sender := range senders {
		for _, id := range []node.ID{leader, follower} {
			for _, request := range requests() {
				f.System.Root.RequestWithCustomSender(f.PIDs[id], request, sender)
			}
			f.Settle()
			f.System.Root.Send(f.PIDs[id], &raftpb.Subscribe{Subscriber: sender, FromIndex: 1})
			f.Settle()
			f.System.Root.Send(f.PIDs[id], &raftpb.GrantCredit{Subscriber: sender, UpTo: 9999})
			f.Pass(2)
			f.System.Root.Send(f.PIDs[id], &raftpb.Unsubscribe{Subscriber: sender})
			f.Pass(2)
		}
		if len(actortest.Events[*event.Failed](f)) > 0 {
			t.Fatalf("%s: a member has failed: %v", name, actortest.Events[*event.Failed](f)[0].Err)
		}
	}
	if published > 0 {
		t.Errorf("%d of its answers were published", published)
	}
	f.Elect()
	f.Apply(f.Leader(), "c")
	s := f.Subscribe(leader, 1)
	if s.Take(); len(s.Commands) < 2 || s.Commands[0] != "a" {
		t.Errorf("a subscriber gets %v", s.Commands)
	}
	for _, id := range []node.ID{leader, follower} {
		f.Stop(id)
	}
}
