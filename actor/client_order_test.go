package raft

import (
	"context"
	"errors"
	"slices"
	"testing"

	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/node"
)

// clientOfStub returns a client whose only member is a stub beside the group.
func (f *fixture) clientOfStub(
	cfg ClientConfig, answer func(*request.Request) *request.Reply,
) *Client {
	const id = 9
	f.newStub(id, answer)
	client := f.client(cfg, id)
	f.Cleanup(client.Close)
	delete(f.pids, id) // it has no status
	return client
}

// A relay stands between a client and a member, and delays the first attempts of some commands.
type relay struct {
	f       *fixture
	to      ID
	delayed map[string]*request.Request
}

// newRelay returns a relay for the commands with these texts, and its client.
func newRelay(f *fixture, to ID, commands ...string) (*relay, *Client) {
	r := &relay{f: f, to: to, delayed: map[string]*request.Request{}}
	client := f.clientOfStub(ClientConfig{}, func(c *request.Request) *request.Reply {
		decoded, _ := session.Decode(c.Payload)
		if text := string(decoded.Data); slices.Contains(commands, text) && r.delayed[text] == nil {
			r.delayed[text] = c
		} else {
			f.system.Root.Send(f.pids[r.to], c)
		}
		return nil
	})
	f.end(f.proposes(context.Background(), client, "opens"))
	return r, client
}

// deliverCopy delivers a delayed attempt as from another process, and loses the reply.
func (r *relay) deliverCopy(command string) {
	r.f.ask(r.to, r.delayed[command].ToMessage())
	r.f.pass(5)
}

func (f *fixture) expectCommands(id ID, want ...string) {
	f.Helper()
	f.pass(5)
	if got := f.commandsOf(id); !slices.Equal(got, want) {
		f.Errorf("got the commands %q, want %q", got, want)
	}
}

// While the first command has no result, the session suppresses no attempt of the second one.
func TestACommandThatWasGivenUpIsNeverAppliedAfterALaterOne(t *testing.T) {
	f, leader := newGroup(t)
	r, client := newRelay(f, leader, "first", "given up")
	ctx, cancel := context.WithCancel(t.Context())
	f.proposes(t.Context(), client, "first")
	givenUp := f.proposes(ctx, client, "given up")
	f.settle()
	cancel()
	r.deliverCopy("first")
	later := f.proposes(t.Context(), client, "later")
	if f.pass(3); !errors.Is(givenUp.err, ErrUnknown) {
		t.Fatalf("got %v, want ErrUnknown", givenUp.err)
	}
	f.expectCommands(leader, "opens", "first")
	if f.end(later); later.err != nil {
		t.Fatal(later.err)
	}
	r.deliverCopy("given up")
	f.expectCommands(leader, "opens", "first", "later")
}

func TestACommandThatMayBeAppliedStaysInItsSession(t *testing.T) {
	f := newFixture(t)
	s := f.newStub(1, script(rejects(Code_DEADLINE, Outcome_UNKNOWN),
		rejects(Code_SESSION_EXPIRED, Outcome_NOT_APPLIED), applied))
	client := f.client(ClientConfig{}, 1)
	defer client.Close()
	f.proposes(t.Context(), client, "in doubt")
	f.end(f.proposes(t.Context(), client, "not applied"))
	want := []string{"1/1", "1/2", "1/1", "2/2"}
	if got := places(s.proposals()); !slices.Equal(got, want) {
		t.Errorf("got the attempts %v, want %v", got, want)
	}
}

func TestACommandFollowsTheLastOneThatMayHaveAnEffect(t *testing.T) {
	f := newInflightRequests(nil, 10, 1<<20, false)
	admit := func(isOrdered bool) *clientRequest {
		o := &clientRequest{isOrdered: isOrdered}
		f.admit(o)
		return o
	}
	first, second := admit(true), admit(true)
	admit(false)
	third, last := admit(true), admit(true)
	for _, failed := range []*clientRequest{third, second} {
		failed.err = ErrTooLarge
		f.resolveEarly(failed)
	}
	if last.after != first.id.Sequence {
		t.Errorf("got the predecessor %d, want %d", last.after, first.id.Sequence)
	}
}

func TestOnlyACallOfProposeWithoutAnEffectGetsANewSequence(t *testing.T) {
	for inDoubt, want := range []uint64{2, 1} {
		f, o := newInflightRequests(nil, 10, 1<<20, true), &clientRequest{}
		f.admit(o)
		o.inDoubt.Store(int32(inDoubt))
		if f.takeBack(o, Code_CHANGE_IN_PROGRESS); o.id.Sequence != want {
			t.Errorf("%d in doubt: got the sequence %d, want %d", inDoubt, o.id.Sequence, want)
		}
	}
}

func TestAnOverloadedMemberGetsFewAttemptsForEachCommand(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.PendingMax = 4 }
	f.spawnFounders()
	leader, attempts := f.elect(), 0
	client := f.clientOfStub(ClientConfig{}, func(c *request.Request) *request.Reply {
		attempts++
		f.system.Root.Send(f.pids[leader], c)
		return nil
	})
	const count = 300
	var last *promise
	for range count {
		last = f.proposes(t.Context(), client, "x")
	}
	if f.end(last); last.err != nil || attempts > 5*count {
		t.Errorf("got %v after %d attempts for %d commands", last.err, attempts, count)
	}
}

func TestALeaderKeepsALimitedNumberOfStreams(t *testing.T) {
	var s commandStreams
	for stream := range uint64(100) {
		order := request.Order{Stream: stream + 1, Number: 1}
		if s.allows(order, 1) {
			s.add(order, 10)
		}
	}
	if len(s.last) != 10 {
		t.Errorf("got %d streams, want 10", len(s.last))
	}
}

// The lowest sequence of the later command is all that the next leader knows of the one before.
func TestACommandThatWasGivenUpIsNotAppliedByTheNextLeader(t *testing.T) {
	f, leader := newGroup(t)
	r, client := newRelay(f, leader, "given up")
	ctx, cancel := context.WithCancel(t.Context())
	f.proposes(ctx, client, "given up")
	later := f.proposes(t.Context(), client, "later")
	f.settle()
	cancel()
	f.end(later)
	f.stop(leader)
	r.to = f.elect()
	r.deliverCopy("given up")
	f.expectCommands(r.to, "opens", "later")
}

func TestCallbacksWaitForThoseOfEarlierCommands(t *testing.T) {
	f, leader := newGroup(t)
	r, client := newRelay(f, leader, "first")
	first := f.proposes(t.Context(), client, "first")
	f.settle()
	r.deliverCopy("first")
	ctx, cancel := context.WithCancel(t.Context())
	second, third := f.proposes(t.Context(), client, "second"), f.proposes(ctx, client, "third")
	f.expectCommands(leader, "opens", "first", "second", "third")
	cancel()
	if f.pass(3); third.ended != 1 || third.err != nil || first.ended+second.ended > 0 {
		t.Errorf("got %v for the one whose context is done, and %d other ends", third.err,
			first.ended+second.ended)
	}
	if f.end(second); first.ended != 1 || first.err != nil || second.err != nil {
		t.Errorf("got %+v and %+v", first, second)
	}
}

func TestALeaderAppendsACommandOnlyAfterItsPredecessor(t *testing.T) {
	f, leader := newGroup(t)
	send := func(to ID, command string, stream, number, after uint64) *inbox {
		defer f.settle()
		return f.ask(to, &Propose{
			Command: []byte(command), Stream: stream, Number: number, After: after,
		})
	}
	follower := f.others(leader)[0]
	f.rejected(send(follower, "early", 7, 2, 1), Code_OUT_OF_ORDER, Outcome_NOT_APPLIED)
	send(follower, "one", 7, 1, 0)
	send(follower, "two", 7, 2, 1)
	f.rejected(send(follower, "other stream", 8, 3, 2), Code_OUT_OF_ORDER, Outcome_NOT_APPLIED)
	f.rejected(send(leader, "no stream", 0, 3, 2), Code_INVALID, Outcome_NOT_APPLIED)
	f.rejected(send(leader, "after itself", 7, 3, 3), Code_INVALID, Outcome_NOT_APPLIED)
	for _, target := range []ID{follower, leader} { // entries of the first term may be gone since
		f.ask(target, &TransferLeadership{Target: uint64(target)})
		f.until("the transfer", func() bool { return f.leader() == target })
	}
	f.rejected(send(leader, "other term", 7, 3, 2), Code_OUT_OF_ORDER, Outcome_NOT_APPLIED)
	f.expectCommands(leader, "one", "two")
}

func TestACommandThatIsNeverSentNamesWhatKeepsTheEarlierOnesBack(t *testing.T) {
	f := newFixture(t)
	s := f.newStub(1, script(rejects(Code_NOT_LEADER, Outcome_NOT_APPLIED)))
	client := f.client(ClientConfig{}, 1)
	defer client.Close()
	ctx, cancel := context.WithCancel(t.Context())
	var last *promise
	for range 100 { // more than a client sends before it knows the size of the results
		last = f.proposes(ctx, client, "x")
	}
	f.pass(20)
	if cancel(); !errors.Is(f.end(last).err, ErrNotLeader) {
		t.Errorf("got %v, want ErrNotLeader", last.err)
	}
	if slices.Contains(places(s.proposals()), "1/100") {
		t.Error("the last command was sent")
	}
}

func TestTheStatusReportsAMemberThatKeepsNoOrder(t *testing.T) {
	f, leader := newGroup(t)
	older, other := f.others(leader)[0], f.others(leader)[1]
	expect := func(want bool) {
		t.Helper()
		f.until("the report", func() bool {
			return f.status(leader).Unordered == want && f.status(other).Unordered == want
		})
	}
	f.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		for _, m := range e.Messages {
			if reply, ok := m.(*node.HeartbeatReply); ok && e.From == older {
				reply.KeepsOrder = false
			}
		}
		return []*node.PeerEnvelope{e}
	}
	expect(true)
	asOlder := f.network.fault
	f.network.fault = nil
	expect(false)
	f.network.fault = asOlder
	expect(true)
	f.ask(leader, &ChangeMembers{Change: ChangeMembers_REMOVE, Id: uint64(older)})
	expect(false)
}

func TestASessionWithoutFreeSequencesIsFull(t *testing.T) {
	f := newInflightRequests(nil, 10, 1<<20, true)
	if f.admit(&clientRequest{isOrdered: true}); f.isSessionFull() {
		t.Error("one command fills the session")
	}
	if f.next += session.SequencesMax; !f.isSessionFull() {
		t.Error("the session has room, although no further command is admitted")
	}
}
