package client

import (
	"context"
	"errors"
	"slices"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

func neverAnswers(*request.Request) *request.Reply { return nil }

// Behind a waiting request, the command would not count for the lowest sequence.
func TestARenumberedCommandStaysBeforeTheWaitingOnes(t *testing.T) {
	l := newList(t, 1, 1<<20, true)
	o := mustAdd(t, l, false)
	go func() { _, _ = addAfterWait(t.Context(), l, 0) }()
	actortest.Await(t, "a request waits", func() bool {
		l.client.mu.Lock()
		defer l.client.mu.Unlock()
		return l.firstWaiting != nil
	})
	l.client.mu.Lock()
	defer l.client.mu.Unlock()
	if l.renumber(o); l.lowestSequence() != o.id.Sequence {
		t.Errorf("got the lowest sequence %d, want %d", l.lowestSequence(), o.id.Sequence)
	}
}

// Shutdown looks at the reported failures as soon as no command is pending.
func TestAFailedCommandOfAnActorIsPendingUntilItIsReported(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(1, script(rejects(raftpb.Code_TOO_LARGE, raftpb.Outcome_NOT_APPLIED)))
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	during := 0
	client.AskFor(nil, Call{
		Context: t.Context(), Asker: AskerOf(nil),
		Done: func(machine.Result, error) { during = client.progress().pending },
	})
	f.Settle()
	if after := client.progress().pending; during != 1 || after != 0 {
		t.Errorf("got %d pending commands during the report and %d after it, want 1 and 0", during,
			after)
	}
}

// With a local member, the next tick may be half a second away.
func TestAResultMakesRoomInTheSessionWithoutATick(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			return &request.Reply{Index: 1, SessionBytesMax: 1}
		}
		return nil
	})
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	for range 2 { // as Propose does, without its wait
		o := newRequest(&client.commands, request.Propose, Call{Context: t.Context()})
		o.done = make(chan struct{}, 1)
		if err := client.start(o); err != nil {
			t.Fatal(err)
		}
	}
	for want := 1; want <= 2; want++ {
		if f.Settle(); len(s.Proposals()) != want {
			t.Fatalf("got %d attempts, want %d", len(s.Proposals()), want)
		}
		s.Requests[want].Answer(f.System, request.Reply{Index: 2})
	}
}

func TestAnOrderedCommandDoesNotPassOneThatIsLeaving(t *testing.T) {
	f := actortest.NewFixture(t)
	var client *Client
	var arrived []int
	attempts := 0
	f.PIDs[1], _ = f.System.ProcessRegistry.Add(slowLink{actortest.NewInbox(f.System), func() {
		attempts++
		number := attempts
		if number == 1 {
			f.Proposes(t.Context(), client, "second")
		}
		arrived = append(arrived, number)
	}}, actorname.MemberName("g", 1))
	client = clientOf(f, Config{NoSession: true}, 1)
	defer client.Close()
	f.Proposes(t.Context(), client, "first")
	if want := []int{1, 2}; !slices.Equal(arrived, want) {
		t.Errorf("got the attempts %v, want %v", arrived, want)
	}
}

// The member has begun its reply when the command fails, and gets the mutex only afterwards.
func TestAResultAfterAFailureChangesNothing(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, neverAnswers)
	client := clientOf(f, Config{NoSession: true}, 1)
	defer client.Close()
	ctx, cancel := context.WithCancel(t.Context())
	if err := client.ProposeAsync(ctx, nil, nil); err != nil {
		t.Error(err)
	}
	other := f.Proposes(t.Context(), client, "other")
	f.Settle()
	cancel()
	f.Pass(1)
	s.Requests[0].Responder.OnReply(s.Requests[0], *actortest.Applied)
	client.Close()
	if f.Settle(); other.Ended != 1 || client.commands.count != 0 {
		t.Errorf("the other command has ended %d times, and %d have room", other.Ended,
			client.commands.count)
	}
}

// Kafka's producer had this fault (KAFKA-4557): the callback of an expired command sends another.
func TestTheCallbacksOfExpiredCommandsMayPropose(t *testing.T) {
	const count = 5
	f := actortest.NewFixture(t)
	s := f.NewStub(1, neverAnswers)
	client := clientOf(f, Config{NoSession: true, InFlightMax: count}, 1)
	defer client.Close()
	ctx, cancel := context.WithCancel(t.Context())
	var expired []int
	var repeated []*actortest.Promise
	for k := range count {
		if err := client.ProposeAsync(ctx, nil, func(machine.Result, error) {
			expired = append(expired, k)
			repeated = append(repeated, f.Proposes(t.Context(), client, "again"))
		}); err != nil {
			t.Error(err)
		}
	}
	f.Settle()
	s.Answer = nil
	cancel()
	if f.Pass(1); len(expired) != count || !slices.IsSorted(expired) {
		t.Errorf("got the callbacks %v, want %d in order", expired, count)
	}
	for _, p := range repeated {
		if f.End(p); p.Err != nil {
			t.Error(p.Err)
		}
	}
}

// Kafka's producer had this fault (KAFKA-19012): it reused the buffer of an expired command that
// was still in flight.
func TestAnAttemptKeepsItsBytesAfterItsCommandHasEnded(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, script(nil))
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	ctx, cancel := context.WithCancel(t.Context())
	buffer := []byte("first")
	if err := client.ProposeAsync(ctx, buffer, nil); err != nil {
		t.Error(err)
	}
	copy(buffer, "later") // while the command waits for its session
	f.Settle()
	cancel()
	f.Pass(1)
	f.Proposes(t.Context(), client, "other")
	if f.Settle(); string(s.Proposals()[0].Data) != "first" {
		t.Errorf("the attempt has %q", s.Proposals()[0].Data)
	}
}

// In hashicorp/raft (issue 145), a command without a quorum outlasted its timeout.
func TestCommandsWithoutAQuorumEndWithTheirContext(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	client := clientOf(f, Config{InFlightMax: 1}, leader)
	defer client.Close()
	f.End(f.Proposes(t.Context(), client, "opens"))
	for _, id := range f.Others(leader) {
		f.Stop(id)
	}
	ctx, cancel := context.WithCancel(t.Context())
	sent, waited := f.Proposes(ctx, client, "sent"), make(chan error)
	go func() { waited <- client.ProposeAsync(ctx, nil, nil) }()
	f.Pass(2)
	cancel()
	if err := <-waited; !errors.Is(err, raftpb.ErrNotApplied) {
		t.Errorf("got %v without room, want ErrNotApplied", err)
	}
	if f.End(sent); !errors.Is(sent.Err, raftpb.ErrUnknown) {
		t.Errorf("got %v in flight, want ErrUnknown", sent.Err)
	}
}
