package looptest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// Each kind of request has a limit of its own, so that reads for an index that does not come do not stop all writes.
func TestWaitingReadsDoNotKeepProposalsOut(t *testing.T) {
	f := spawnAlone(t, func(c *config.Config) { c.PendingMax = 10 })
	for range 20 {
		f.Ask(1, &raftpb.Query{
			Consistency: raftpb.Consistency_LOCAL, MinIndex: 1000,
			TimeoutMs: request.TimeoutMax.Milliseconds(),
		})
	}
	f.Pass(2)
	f.Apply(1, "a write")
}

// Reads of an index after the log leave room for others, in number and bytes, and end soon.
func TestEarlyReadsLeaveRoomForOthers(t *testing.T) {
	for _, size := range []int{0, 1 << 18} {
		f := spawnAlone(t, func(c *config.Config) {
			c.PendingMax, c.PendingBytesMax = 10, 2<<20
		})
		early := &raftpb.Query{
			Payload: make([]byte, size), Consistency: raftpb.Consistency_LOCAL, MinIndex: 1000,
			TimeoutMs: request.TimeoutMax.Milliseconds(),
		}
		first := f.Ask(1, early)
		for range 20 {
			f.System.Root.Send(f.PIDs[1], early)
		}
		f.Settle()
		actortest.Done[*raftpb.Answer](f, 1,
			&raftpb.Query{Payload: early.Payload, Consistency: raftpb.Consistency_LOCAL})
		f.Pass(int(6 * time.Second / actortest.Step))
		f.Rejected(first, raftpb.Code_DEADLINE, raftpb.Outcome_NOT_APPLIED)
	}
}

func TestARequestWithoutASenderEndsSoon(t *testing.T) {
	f := spawnAlone(t, func(*config.Config) {})
	f.Held[actorname.MemberName("g", 1)+"/applier"] = true
	defer clear(f.Held)
	c := &request.Request{Kind: request.Query, Timeout: request.TimeoutMax}
	f.System.Root.Send(f.PIDs[1], c)
	f.Pass(int(6 * time.Second / actortest.Step))
	if !c.Answered.Load() {
		t.Error("the request still waits")
	}
}

func TestAMinIndexFarBeyondTheLogIsRejected(t *testing.T) {
	f := spawnAlone(t, func(*config.Config) {})
	in := f.Ask(1, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL, MinIndex: 1 << 40})
	f.Settle()
	f.Rejected(in, raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED)
}

// A member that has rejected all proposals for longer than a request waits is not ready. It is ready again when it
// accepts one, or when it has not been asked for as long.
func TestAMemberThatRejectsEverythingIsNotReady(t *testing.T) {
	f := spawnAlone(t, func(c *config.Config) { c.PendingMax = 5 })
	isOverloaded := func() bool {
		for _, p := range f.Status(1).Problems {
			if p.Kind == raftpb.Problem_OVERLOADED {
				return true
			}
		}
		return false
	}
	f.Held[actorname.MemberName("g", 1)+"/applier"] = true
	for range 10 {
		f.Propose(1, "x")
	}
	f.Pass(2)
	if isOverloaded() {
		t.Error("the member is overloaded after two ticks")
	}
	for range 3 + (5*time.Second)/actortest.Step {
		f.Propose(1, "x")
		f.Pass(1)
	}
	if !isOverloaded() {
		t.Error("the member does not report that it has rejected everything for long")
	}
	clear(f.Held)
	f.Settle()
	f.Apply(1, "there is room")
	f.Pass(1)
	if isOverloaded() {
		t.Error("the member is still overloaded although it has accepted a proposal")
	}
}

// A request without a sender must not vanish when it is rejected.
func TestRejectedRequestsWithoutASenderAreDeadLetters(t *testing.T) {
	f := spawnAlone(t, func(c *config.Config) {
		c.PendingMax, c.RequestsMax, c.CommandBytesMax = 5, 20, 100
	})
	var letters []string
	f.System.EventStream.Subscribe(func(event any) {
		if e, ok := event.(*actor.DeadLetterEvent); ok && e.PID.Equal(f.PIDs[1]) {
			letters = append(letters, string(e.Message.(*raftpb.Propose).Command))
		}
	})
	f.Held[actorname.MemberName("g", 1)+"/applier"] = true
	for i := range 30 {
		f.System.Root.Send(f.PIDs[1], &raftpb.Propose{Command: fmt.Append(nil, i)})
	}
	f.Settle()
	if len(letters) != 25 {
		t.Errorf("%d dead letters, want 10 for which the mailbox had no room, and 15 others: %q", len(letters), letters)
	}
	f.System.Root.Send(f.PIDs[1], &raftpb.Propose{Command: []byte("invalid"), Sequence: 7})
	f.System.Root.Send(f.PIDs[1], &raftpb.Propose{Command: make([]byte, 1000)})
	f.Settle()
	if n := len(letters); n != 27 || letters[25] != "invalid" || len(letters[26]) != 1000 {
		t.Errorf("%d dead letters, want 27", n)
	}
}

func TestAClientBoundsWhatItHasUnderWayInBytes(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			return &request.Reply{Index: 1}
		}
		return nil
	})
	client := clientOf(f, client.Config{InFlightBytesMax: 1000}, 1)
	defer client.Close()
	try := func(bytes int) error {
		defer f.Settle()
		return client.TryProposeAsync(context.Background(), make([]byte, bytes),
			func(machine.Result, error) {})
	}
	for i, bytes := range []int{600, 300, 100} {
		if err := try(bytes); err != nil {
			t.Fatalf("proposal %d: %v", i, err)
		}
	}
	if err := try(1); !errors.Is(err, raftpb.ErrOverloaded) {
		t.Errorf("got %v, want %v", err, raftpb.ErrOverloaded)
	}
	if err := client.TryProposeAsync(context.Background(), nil,
		func(machine.Result, error) {}); err != nil {
		t.Errorf("got %v for a command that takes nothing", err)
	}
	f.Settle()
	for _, c := range slices.Clone(s.Requests) {
		c.Answer(f.System, *actortest.Applied)
	}
	f.Settle()
	if err := try(5000); err != nil {
		t.Errorf("got %v for a large command that is alone", err)
	}
	if err := try(1); !errors.Is(err, raftpb.ErrOverloaded) {
		t.Errorf("got %v beside a command that fills all, want %v", err, raftpb.ErrOverloaded)
	}
}
