package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestEachRejectionIsRetriedOrEndsTheProposal(t *testing.T) {
	const notApplied, unknown = raftpb.Outcome_NOT_APPLIED, raftpb.Outcome_UNKNOWN
	for name, c := range map[string]struct {
		code      raftpb.Code
		outcome   raftpb.Outcome
		noSession bool
		want      error // nil: it is tried again, and succeeds
	}{
		"not leader": {code: raftpb.Code_NOT_LEADER, outcome: notApplied},
		"overloaded": {code: raftpb.Code_OVERLOADED, outcome: notApplied},
		"too large": {
			code: raftpb.Code_TOO_LARGE, outcome: notApplied, want: raftpb.ErrTooLarge,
		},
		"transferring": {code: raftpb.Code_TRANSFERRING, outcome: notApplied},
		"change in progress": {
			code: raftpb.Code_CHANGE_IN_PROGRESS, outcome: notApplied,
		},
		"refused": {
			code: raftpb.Code_FAILED_PRECONDITION, outcome: notApplied,
			want: raftpb.ErrFailedPrecondition,
		},
		"superseded": {code: raftpb.Code_SUPERSEDED, outcome: notApplied},
		"deadline":   {code: raftpb.Code_DEADLINE, outcome: notApplied},
		"stopped":    {code: raftpb.Code_STOPPED, outcome: notApplied},
		"invalid": {
			code: raftpb.Code_INVALID, outcome: notApplied, want: raftpb.ErrInvalid,
		},
		"query failed": {
			code: raftpb.Code_QUERY_FAILED, outcome: notApplied, want: raftpb.ErrQueryFailed,
		},
		"unreachable":              {code: raftpb.Code_UNREACHABLE, outcome: notApplied},
		"session expired":          {code: raftpb.Code_SESSION_EXPIRED, outcome: notApplied},
		"deadline, unknown":        {code: raftpb.Code_DEADLINE, outcome: unknown},
		"stopped, unknown":         {code: raftpb.Code_STOPPED, outcome: unknown},
		"unreachable, unknown":     {code: raftpb.Code_UNREACHABLE, outcome: unknown},
		"snapshot covers, unknown": {code: raftpb.Code_OUTCOME_COMPACTED, outcome: unknown},
		"session expired, unknown": {
			code: raftpb.Code_SESSION_EXPIRED, outcome: unknown, want: raftpb.ErrSessionExpired,
		},
		"stopped, no session": {
			code: raftpb.Code_STOPPED, outcome: notApplied, noSession: true,
		},
		"deadline, unknown, no session": {
			code: raftpb.Code_DEADLINE, outcome: unknown, noSession: true, want: raftpb.ErrDeadline,
		},
		"stopped, unknown, no session": {
			code: raftpb.Code_STOPPED, outcome: unknown, noSession: true, want: raftpb.ErrStopped,
		},
		"snapshot covers and no session": {
			code: raftpb.Code_OUTCOME_COMPACTED, outcome: unknown, noSession: true,
			want: raftpb.ErrOutcomeCompacted,
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t)
			s := f.NewStub(1, script(rejects(c.code, c.outcome), actortest.Applied))
			client := clientOf(f, Config{NoSession: c.noSession}, 1)
			defer client.Close()
			got := f.End(f.Proposes(context.Background(), client, "x"))
			attempts := s.Proposals()
			for _, a := range attempts {
				if string(a.Data) != "x" {
					t.Errorf("proposed %q", a.Data)
				}
			}
			if c.want == nil {
				if got.Err != nil || string(got.Result.Data) != "done" || got.Result.Index != 7 ||
					got.Result.Term != 3 {
					t.Errorf("got %+v, %v", got.Result, got.Err)
				}
				if len(attempts) != 2 {
					t.Errorf("%d attempts, want 2", len(attempts))
				}
				if same := attempts[0].CommandID == attempts[1].CommandID; same ==
					(c.code == raftpb.Code_SESSION_EXPIRED) {
					t.Errorf("attempts at %v", places(attempts))
				}
				return
			}
			if len(attempts) != 1 || !errors.Is(got.Err, c.want) ||
				errors.Is(got.Err, raftpb.ErrNotApplied) != (c.outcome == notApplied) ||
				errors.Is(got.Err, raftpb.ErrUnknown) != (c.outcome == unknown) {
				t.Errorf("got %v after %d attempts, want %v", got.Err, len(attempts), c.want)
			}
		})
	}
}

func TestTheOutcomeIsThatOfAllAttempts(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(1, script(rejects(raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN),
		rejects(raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED),
		rejects(raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED)))
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	got := f.End(f.Proposes(context.Background(), client, "x"))
	if !errors.Is(got.Err, raftpb.ErrUnknown) || errors.Is(got.Err, raftpb.ErrNotApplied) ||
		!errors.Is(got.Err, raftpb.ErrFailedPrecondition) {
		t.Errorf("got %v, want ErrUnknown and ErrFailedPrecondition", got.Err)
	}
}

func TestManyProposalsOpenOneSession(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, nil)
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	var all []*actortest.Promise
	for i := range 100 {
		all = append(all, f.Proposes(context.Background(), client, fmt.Sprint(i)))
	}
	f.Settle()
	for i := range 100 {
		all = append(all, f.Proposes(context.Background(), client, fmt.Sprint(100+i)))
	}
	f.Settle()
	if n := s.Count(request.OpenSession); n != 1 {
		t.Errorf("%d sessions were opened", n)
	}
	for i, p := range s.Proposals() {
		if string(p.Data) != fmt.Sprint(i) || p.Sequence != uint64(i+1) || p.Session != 1001 {
			t.Errorf("proposal %d is %q at %v", i, p.Data, p.CommandID)
		}
	}
	for i, a := range all {
		if f.End(a); a.Err != nil || string(a.Result.Data) != fmt.Sprint(i) {
			t.Errorf("proposal %d: %q, %v", i, a.Result.Data, a.Err)
		}
	}
}

func TestProposalsFailIfTheirSessionCannotBeOpened(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, func(*request.Request) *request.Reply {
		return rejects(raftpb.Code_INVALID, raftpb.Outcome_NOT_APPLIED)
	})
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	a, b := f.Proposes(context.Background(), client, "a"),
		f.Proposes(context.Background(), client, "b")
	for _, got := range []*actortest.Promise{f.End(a), f.End(b)} {
		if !errors.Is(got.Err, raftpb.ErrInvalid) || !errors.Is(got.Err, raftpb.ErrNotApplied) {
			t.Errorf("got %v, want ErrInvalid", got.Err)
		}
	}
	s.Answer = nil
	if got := f.End(f.Proposes(context.Background(), client, "c")); got.Err != nil {
		t.Errorf("got %v although a session can be opened now", got.Err)
	}
}

// All proposals in flight share the new session.
func TestALostSessionIsReplacedOnce(t *testing.T) {
	f := actortest.NewFixture(t)
	sessions := node.Index(0)
	s := f.NewStub(1, nil)
	s.Answer = func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			sessions++
			return &request.Reply{Index: sessions}
		}
		if fr, _ := session.Decode(c.Payload); fr.Session == 1 && string(fr.Data) != "first" {
			return rejects(raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED)
		}
		return actortest.Applied
	}
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	f.End(f.Proposes(context.Background(), client, "first"))
	var all []*actortest.Promise
	for i := range 10 {
		all = append(all, f.Proposes(context.Background(), client, fmt.Sprint(i)))
	}
	for _, a := range all {
		if f.End(a); a.Err != nil {
			t.Errorf("got %v", a.Err)
		}
	}
	if sessions != 2 {
		t.Errorf("%d sessions were opened, want 2", sessions)
	}
	var again []string
	for _, p := range s.Proposals() {
		if p.Session == 2 {
			again = append(again, string(p.Data))
		}
	}
	if want := []string{"0", "1", "2", "3", "4", "5", "6", "7", "8", "9"}; !slices.Equal(again, want) {
		t.Errorf("proposed again: %v, want %v", again, want)
	}
}

// A command that may have been applied is not proposed in another session.
func TestACommandInDoubtStaysInItsSession(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, script(rejects(raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN),
		rejects(raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED), actortest.Applied))
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	got := f.End(f.Proposes(context.Background(), client, "x"))
	if !errors.Is(got.Err, raftpb.ErrSessionExpired) || !errors.Is(got.Err, raftpb.ErrUnknown) ||
		errors.Is(got.Err, raftpb.ErrNotApplied) {
		t.Errorf("got %v, want ErrSessionExpired and ErrUnknown", got.Err)
	}
	if n := len(s.Proposals()); n != 2 {
		t.Errorf("%d attempts, want 2", n)
	}
	if got := f.End(f.Proposes(context.Background(), client, "y")); got.Err != nil {
		t.Errorf("got %v", got.Err)
	}
}

// The lowest unanswered sequence rises with replies and canceled proposals.
func TestTheLowestUnansweredSequenceMoves(t *testing.T) {
	f := actortest.NewFixture(t)
	var kept []*request.Request
	s := f.NewStub(1, nil)
	s.Answer = func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			return &request.Reply{Index: 1}
		}
		kept = append(kept, c)
		return nil
	}
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	lowest := func(want uint64) {
		t.Helper()
		f.Proposes(context.Background(), client, "probe")
		f.Settle()
		all := s.Proposals()
		if got := all[len(all)-1].Lowest; got != want {
			t.Errorf("the lowest is %d, want %d", got, want)
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	f.Proposes(context.Background(), client, "1")
	f.Proposes(ctx, client, "2")
	f.Proposes(context.Background(), client, "3")
	f.Settle()
	lowest(1)
	kept[2].Answer(f.System, *actortest.Applied)
	f.Settle()
	lowest(1)
	cancel()
	f.Pass(1)
	lowest(1)
	kept[0].Answer(f.System, *actortest.Applied)
	f.Settle()
	lowest(4)
}

// A pause is at least as long as the member asks for.
func TestPausesBetweenAttempts(t *testing.T) {
	f := actortest.NewFixture(t)
	attempts := []int64{}
	patience := int64(0)
	s := f.NewStub(1, nil)
	s.Answer = func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			return &request.Reply{Index: 1}
		}
		attempts = append(attempts, f.Clock.Now().Milliseconds())
		r := rejects(raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED)
		r.Rejected.RetryAfterMs = patience
		return r
	}
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	f.Proposes(context.Background(), client, "x")
	tick := func(n int) {
		for range n {
			f.Clock.Advance(clientTick)
			f.Settle()
		}
	}
	tick(100)
	if n := len(attempts); n < 7 || n > 30 {
		t.Errorf("%d attempts within a second, at %v ms", n, attempts)
	}
	for i := 1; i < len(attempts); i++ {
		if pause := attempts[i] - attempts[i-1]; pause < 10 || pause > 210 {
			t.Errorf("a pause of %d ms", pause)
		}
	}
	patience = 1000
	tick(30)
	attempts = nil
	tick(200)
	if n := len(attempts); n != 1 && n != 2 {
		t.Errorf("%d attempts within two seconds, although the member asks for pauses of one", n)
	}
}

func TestTheClientLeavesAMemberThatHangs(t *testing.T) {
	f := actortest.NewFixture(t)
	hangs := f.NewStub(1, nil)
	hangs.Answer = func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			return &request.Reply{Index: 1}
		}
		return nil
	}
	other := f.NewStub(2, nil)
	client := clientOf(f, Config{}, 1, 2)
	defer client.Close()
	got := f.Proposes(context.Background(), client, "x")
	f.Pass(10)
	if got.Ended > 0 || len(hangs.Proposals()) != 1 || len(other.Requests) > 0 {
		t.Fatalf("ended %d times, %d attempts at the first, %d at the other", got.Ended,
			len(hangs.Proposals()), len(other.Requests))
	}
	if f.End(got); got.Err != nil {
		t.Fatalf("got %v", got.Err)
	}
	if a, b := hangs.Proposals()[0].CommandID, other.Proposals()[0].CommandID; a != b {
		t.Errorf("proposed at %v, and then at %v", a, b)
	}
	if !hangs.Requests[1].Answered.Load() {
		t.Error("the abandoned attempt is still open")
	}
	hangs.Requests[1].Answer(f.System, request.Reply{Index: 99}) // much too late
	f.Pass(50)
	if got.Ended != 1 || got.Result.Index == 99 {
		t.Errorf("ended %d times, with %+v", got.Ended, got.Result)
	}
}

// Without a session the command could be applied twice, so the client waits.
func TestWithoutASessionAMemberMayTakeItsTime(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, func(*request.Request) *request.Reply { return nil })
	client := clientOf(f, Config{NoSession: true}, 1)
	defer client.Close()
	got := f.Proposes(context.Background(), client, "x")
	f.Pass(200)
	if got.Ended != 0 || len(s.Requests) != 1 {
		t.Fatalf("ended %d times after %d attempts", got.Ended, len(s.Requests))
	}
	s.Requests[0].Answer(f.System, *actortest.Applied)
	if f.End(got); got.Err != nil || s.Frames[0].Kind != session.KindCommand {
		t.Errorf("got %v, frame %+v", got.Err, s.Frames[0])
	}
}

// Each attempt executes the query again, so a slow query would never succeed in short attempts.
func TestAQueryMayTakeAsLongAsItsContext(t *testing.T) {
	f := actortest.NewFixture(t)
	queries := make(chan *request.Request, 10)
	f.NewStub(1, func(c *request.Request) *request.Reply {
		if c.Kind == request.Query {
			queries <- c
		}
		return nil
	})
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	var err error
	var c *request.Request
	ended := make(chan struct{})
	go func() { _, err = client.Query(context.Background(), nil); close(ended) }()
	doing(f, func() { c = <-queries })
	f.Pass(int(2 * time.Minute / actortest.Step))
	c.Answer(f.System, *actortest.Applied)
	doing(f, func() { <-ended })
	if err != nil || len(queries) > 0 {
		t.Errorf("got %v, and %d more attempts", err, len(queries))
	}
}

// A network loses messages, so attempts have a timeout. It doubles each time.
func TestASlowQueryOfAnotherSystemSucceeds(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	counts := countParcels(f)
	client := awayClient(f, leader)
	f.Held[actorname.MemberName("g", leader)+"/applier"] = true
	go func() { _, _ = client.Query(actortest.Within(t, actortest.HangTimeout), nil) }()
	queries := func() (n int) {
		for id := range f.Machines {
			n += counts[actortest.HostOf(id)+" Query"]
		}
		return n
	}
	actortest.Await(t, "the query", func() bool { f.Settle(); return queries() > 0 })
	f.Pass(int(30 * time.Second / actortest.Step))
	if n := queries(); n > 4 {
		t.Errorf("%d attempts in 30 s, want 4 at most", n)
	}
}

// A read waits for the leader's confirmation. If that does not come, the client asks another
// member.
func TestAReadThatTheLeaderDoesNotConfirmIsRejected(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	f.Network.CutWay(follower, leader)
	in := f.AskAsClient(follower, &raftpb.Query{TimeoutMs: time.Minute.Milliseconds()})
	f.Pass(int(3 * time.Second / actortest.Step))
	f.Rejected(in, raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)
}

// With more clients than sessions in the group, each new session evicts another client's.
func TestAClientThatLosesItsSessionsPauses(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, script(rejects(raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED)))
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	a := f.Proposes(context.Background(), client, "x")
	f.Settle() // without a pause it would not come to rest
	if got := s.Count(request.OpenSession); got > 2 {
		t.Errorf("%d sessions were opened at once", got)
	}
	f.Pass(100)
	if got := s.Count(request.OpenSession); got < 20 || got > 60 {
		t.Errorf("%d sessions were opened in 5 s, want some, and not many", got)
	}
	s.Answer = script(actortest.Applied)
	if f.End(a); a.Err != nil {
		t.Error(a.Err)
	}
}

// Attempts time out by ticks, so the last one may end a little before the context.
func TestARequestThatRunsOutOfTimeEndsWithItsContext(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(1, script(rejects(raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)))
	client := clientOf(f, Config{NoSession: true}, 1)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), lastMoment)
	defer cancel()
	proposal := f.Proposes(ctx, client, "x")
	f.Settle()
	<-ctx.Done()
	if got := f.End(proposal); !errors.Is(got.Err, context.DeadlineExceeded) {
		t.Errorf("got %v, want the error of the context", got.Err)
	}
}
