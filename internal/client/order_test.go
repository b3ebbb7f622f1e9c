package client

import (
	"context"
	"errors"
	"slices"
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// clientOfStub returns a client whose only member is a stub beside the group.
func clientOfStub(
	f *actortest.Fixture, cfg Config, answer func(*request.Request) *request.Reply,
) *Client {
	const id = 9
	f.NewStub(id, answer)
	client := clientOf(f, cfg, id)
	f.Cleanup(client.Close)
	delete(f.PIDs, id) // it has no status
	return client
}

// A relay stands between a client and a member, and delays the first attempts of some commands.
type relay struct {
	f       *actortest.Fixture
	to      node.ID
	delayed map[string]*request.Request
}

// newRelay returns a relay for the commands with these texts, and its client.
func newRelay(f *actortest.Fixture, to node.ID, commands ...string) (*relay, *Client) {
	r := &relay{f: f, to: to, delayed: map[string]*request.Request{}}
	client := clientOfStub(f, Config{}, func(c *request.Request) *request.Reply {
		decoded, _ := session.Decode(c.Payload)
		if text := string(decoded.Data); slices.Contains(commands, text) && r.delayed[text] == nil {
			r.delayed[text] = c
		} else {
			f.System.Root.Send(f.PIDs[r.to], c)
		}
		return nil
	})
	f.End(f.Proposes(context.Background(), client, "opens"))
	return r, client
}

// deliverCopy delivers a delayed attempt as from another process, and loses the reply.
func (r *relay) deliverCopy(command string) {
	r.f.Ask(r.to, r.delayed[command].ToMessage())
	r.f.Pass(5)
}

// While the first command has no result, the session suppresses no attempt of the second one.
func TestACommandThatWasGivenUpIsNeverAppliedAfterALaterOne(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	r, client := newRelay(f, leader, "first", "given up")
	ctx, cancel := context.WithCancel(t.Context())
	f.Proposes(t.Context(), client, "first")
	givenUp := f.Proposes(ctx, client, "given up")
	f.Settle()
	cancel()
	r.deliverCopy("first")
	later := f.Proposes(t.Context(), client, "later")
	if f.Pass(3); !errors.Is(givenUp.Err, raftpb.ErrUnknown) {
		t.Fatalf("got %v, want ErrUnknown", givenUp.Err)
	}
	f.ExpectCommands(leader, "opens", "first")
	if f.End(later); later.Err != nil {
		t.Fatal(later.Err)
	}
	r.deliverCopy("given up")
	f.ExpectCommands(leader, "opens", "first", "later")
}

func TestACommandThatMayBeAppliedStaysInItsSession(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, script(rejects(raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN),
		rejects(raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED), actortest.Applied))
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	f.Proposes(t.Context(), client, "in doubt")
	f.End(f.Proposes(t.Context(), client, "not applied"))
	want := []string{"1/1", "1/2", "1/1", "2/2"}
	if got := places(s.Proposals()); !slices.Equal(got, want) {
		t.Errorf("got the attempts %v, want %v", got, want)
	}
}

func TestACommandFollowsTheLastOneThatMayHaveAnEffect(t *testing.T) {
	l := newList(t, 10, 1<<20, false)
	admit := func(isOrdered bool) *clientRequest { return mustAdd(t, l, isOrdered) }
	first, second := admit(true), admit(true)
	admit(false)
	third, last := admit(true), admit(true)
	for _, failed := range []*clientRequest{third, second} {
		failed.fail(raftpb.ErrTooLarge)
	}
	if last.after != first.id.Sequence {
		t.Errorf("got the predecessor %d, want %d", last.after, first.id.Sequence)
	}
}

func TestOnlyACallOfProposeWithoutAnEffectGetsANewSequence(t *testing.T) {
	for inDoubt, want := range []uint64{2, 1} {
		l := newList(t, 10, 1<<20, true)
		o := mustAdd(t, l, false)
		o.attemptsInDoubt = int32(inDoubt)
		if l.prepareRetry(o, raftpb.Code_CHANGE_IN_PROGRESS); o.id.Sequence != want {
			t.Errorf("%d in doubt: got the sequence %d, want %d", inDoubt, o.id.Sequence, want)
		}
	}
}

func TestAnOverloadedMemberGetsFewAttemptsForEachCommand(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.PendingMax = 4 }
	f.SpawnFounders()
	leader, attempts := f.Elect(), 0
	client := clientOfStub(f, Config{}, func(c *request.Request) *request.Reply {
		attempts++
		f.System.Root.Send(f.PIDs[leader], c)
		return nil
	})
	const count = 300
	var last *actortest.Promise
	for range count {
		last = f.Proposes(t.Context(), client, "x")
	}
	if f.End(last); last.Err != nil || attempts > 5*count {
		t.Errorf("got %v after %d attempts for %d commands", last.Err, attempts, count)
	}
}

// The lowest sequence of the later command is all that the next leader knows of the one before.
func TestACommandThatWasGivenUpIsNotAppliedByTheNextLeader(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	r, client := newRelay(f, leader, "given up")
	ctx, cancel := context.WithCancel(t.Context())
	f.Proposes(ctx, client, "given up")
	later := f.Proposes(t.Context(), client, "later")
	f.Settle()
	cancel()
	f.End(later)
	f.Stop(leader)
	r.to = f.Elect()
	r.deliverCopy("given up")
	f.ExpectCommands(r.to, "opens", "later")
}

func TestCallbacksWaitForThoseOfEarlierCommands(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	r, client := newRelay(f, leader, "first")
	first := f.Proposes(t.Context(), client, "first")
	f.Settle()
	r.deliverCopy("first")
	ctx, cancel := context.WithCancel(t.Context())
	second, third := f.Proposes(t.Context(), client, "second"), f.Proposes(ctx, client, "third")
	f.ExpectCommands(leader, "opens", "first", "second", "third")
	cancel()
	if f.Pass(3); third.Ended != 1 || third.Err != nil || first.Ended+second.Ended > 0 {
		t.Errorf("got %v for the one whose context is done, and %d other ends", third.Err,
			first.Ended+second.Ended)
	}
	if f.End(second); first.Ended != 1 || first.Err != nil || second.Err != nil {
		t.Errorf("got %+v and %+v", first, second)
	}
}

func TestALeaderAppendsACommandOnlyAfterItsPredecessor(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	send := func(to node.ID, command string, stream, number, after uint64) *actortest.Inbox {
		defer f.Settle()
		return f.Ask(to, &raftpb.Propose{
			Command: []byte(command), Stream: stream, Number: number, After: after,
		})
	}
	follower := f.Others(leader)[0]
	f.Rejected(send(follower, "early", 7, 2, 1), raftpb.Code_OUT_OF_ORDER,
		raftpb.Outcome_NOT_APPLIED)
	send(follower, "one", 7, 1, 0)
	send(follower, "two", 7, 2, 1)
	f.Rejected(send(follower, "other stream", 8, 3, 2), raftpb.Code_OUT_OF_ORDER,
		raftpb.Outcome_NOT_APPLIED)
	f.Rejected(send(leader, "no stream", 0, 3, 2), raftpb.Code_INVALID, raftpb.Outcome_NOT_APPLIED)
	f.Rejected(send(leader, "after itself", 7, 3, 3), raftpb.Code_INVALID,
		raftpb.Outcome_NOT_APPLIED)
	for _, target := range []node.ID{follower, leader} {
		// entries of the first term may be gone since
		f.Ask(target, &raftpb.TransferLeadership{Target: uint64(target)})
		f.Until("the transfer", func() bool { return f.Leader() == target })
	}
	f.Rejected(send(leader, "other term", 7, 3, 2), raftpb.Code_OUT_OF_ORDER,
		raftpb.Outcome_NOT_APPLIED)
	f.ExpectCommands(leader, "one", "two")
}

func TestACommandThatIsNeverSentNamesWhatKeepsTheEarlierOnesBack(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, script(rejects(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)))
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	ctx, cancel := context.WithCancel(t.Context())
	var last *actortest.Promise
	for range 100 { // more than a client sends before it knows the size of the results
		last = f.Proposes(ctx, client, "x")
	}
	f.Pass(20)
	if cancel(); !errors.Is(f.End(last).Err, raftpb.ErrNotLeader) {
		t.Errorf("got %v, want ErrNotLeader", last.Err)
	}
	if slices.Contains(places(s.Proposals()), "1/100") {
		t.Error("the last command was sent")
	}
}

func TestASessionWithoutFreeSequencesIsFull(t *testing.T) {
	l := newList(t, 10, 1<<20, true)
	if mustAdd(t, l, true); l.isSessionFull() {
		t.Error("one command fills the session")
	}
	if l.nextSequence += session.SequencesMax; !l.isSessionFull() {
		t.Error("the session has room, although no further command is admitted")
	}
}
