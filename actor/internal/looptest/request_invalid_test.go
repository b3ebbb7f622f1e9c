package looptest_test

import (
	"slices"
	"testing"
	"time"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/raftpb"
)

// nilRequests are requests that only a program in the same process can make.
func nilRequests() []any {
	return []any{
		(*raftpb.Propose)(nil), (*raftpb.OpenSession)(nil), (*raftpb.Query)(nil),
		(*raftpb.AwaitReady)(nil), (*raftpb.Subscribe)(nil), (*raftpb.GrantCredit)(nil),
		(*raftpb.Unsubscribe)(nil), (*raftpb.ChangeMembers)(nil), (*raftpb.TransferLeadership)(nil),
		(*raftpb.TakeSnapshot)(nil), (*raftpb.GetStatus)(nil),
		(*raftpb.Proposed)(nil), (*time.Time)(nil), nil,
	}
}

func TestANilRequestIsInvalid(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	pid, err := spawn.RaftActor(f.System.Root, f.Config(1), actortest.NewJournal)
	if err != nil {
		t.Fatal(err)
	}
	f.PIDs[1] = pid
	want := func(when string, codes ...raftpb.Code) {
		t.Helper()
		for _, request := range nilRequests() {
			in := f.Ask(1, request)
			f.Settle()
			replies := in.All()
			if len(replies) != 1 {
				t.Errorf("%s: %T has %d replies, want 1", when, request, len(replies))
				continue
			}
			if r, ok := replies[0].(*raftpb.Rejected); !ok ||
				r.Outcome != raftpb.Outcome_NOT_APPLIED || !slices.Contains(codes, r.Code) {
				t.Errorf("%s: %T is answered with %T{%v}, want %v", when, request, replies[0], replies[0], codes)
			}
		}
	}
	f.Held[pid.Id] = true
	early := make([]*actortest.Inbox, 0, len(nilRequests()))
	for _, request := range nilRequests() {
		early = append(early, f.Ask(1, request))
	}
	clear(f.Held)
	f.Settle()
	for _, in := range early {
		f.Rejected(in, raftpb.Code_INVALID, raftpb.Outcome_NOT_APPLIED)
	}
	f.Elect()
	want("at work", raftpb.Code_INVALID)
	f.Hold(1, "/applier")
	f.System.Root.Stop(pid)
	f.Run()
	want("stopping", raftpb.Code_INVALID)
	clear(f.Held)
	f.Settle()
	if failed := actortest.Events[*event.Failed](f); len(failed) > 0 {
		t.Errorf("got %v", failed[0])
	}
}

func TestANilRequestToAMemberThatIsFull(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RequestsMax, c.PendingMax = 1, 1 }
	f.SpawnFounders()
	f.Elect()
	f.Hold(1, "")
	f.Propose(1, "it fills the queue")
	for _, request := range nilRequests() {
		f.Ask(1, request) // must not panic here
	}
	clear(f.Held)
	f.Settle()
	f.Apply(1, "a")
}

func TestInvalid(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	for name, request := range map[string]any{
		"a change that names none": &raftpb.ChangeMembers{},
		"an unknown consistency":   &raftpb.Query{Consistency: 77},
		"an unknown request":       &raftpb.Proposed{},
		"no message of ours":       "unknown",
	} {
		in := f.Ask(leader, request)
		f.Settle()
		if len(in.All()) == 0 {
			t.Errorf("%s: no reply", name)
			continue
		}
		f.Rejected(in, raftpb.Code_INVALID, raftpb.Outcome_NOT_APPLIED)
	}
	f.Apply(leader, "it goes on")
}
