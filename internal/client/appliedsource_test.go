package client

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// scripted stands for a member. A test provides its messages to subscribers, which it sends on the
// subscriber's goroutine.
type scripted struct {
	system *actor.ActorSystem
	pid    *actor.PID
	// asked are the indices that were subscribed from.
	asked []uint64
	play  func(attempt int, tell func(...any))
	// watchers are how many watch it, and dies has it tell each at once that it is dead.
	watchers int
	dies     bool
	// status is the reply to GetStatus, which comes late.
	status *raftpb.Status
}

func newScripted(system *actor.ActorSystem, play func(attempt int, tell func(...any))) *scripted {
	s := &scripted{system: system, play: play, status: &raftpb.Status{}}
	s.pid, _ = system.ProcessRegistry.Add(s, "scripted"+actortest.NextProcessID(system))
	return s
}

func (s *scripted) SendUserMessage(_ *actor.PID, message any) {
	_, request, sender := actor.UnwrapEnvelope(message)
	if _, ok := request.(*raftpb.GetStatus); ok {
		time.AfterFunc(10*appliedPauseMin, func() { delivery.Post(s.system, sender, s.status) })
	}
	if m, ok := request.(*raftpb.Subscribe); ok {
		s.asked = append(s.asked, m.FromIndex)
		s.play(len(s.asked), func(messages ...any) {
			for _, m := range messages {
				delivery.Post(s.system, sender, m)
			}
		})
	}
}

func (s *scripted) SendSystemMessage(_ *actor.PID, message any) {
	switch m := message.(type) {
	case *actor.Watch:
		s.watchers++
		if s.dies {
			watcher, _ := s.system.ProcessRegistry.Get(m.Watcher)
			watcher.SendSystemMessage(m.Watcher, &actor.Terminated{Who: s.pid})
		}
	case *actor.Unwatch:
		s.watchers--
	}
}
func (*scripted) Stop(*actor.PID) {}

func startedAt(index uint64) *raftpb.SubscriptionStarted {
	return &raftpb.SubscriptionStarted{PreviousIndex: index - 1}
}

func appliedAt(index, previous, number uint64) *raftpb.Applied {
	return &raftpb.Applied{Index: index, Term: 1, PreviousIndex: previous, Number: number}
}

// After a message that does not follow the one before, the stream subscribes again.
func TestAppliedYieldsNoGap(t *testing.T) {
	for name, wrong := range map[string][]any{
		"a gap":                    {startedAt(5), appliedAt(5, 4, 1), appliedAt(8, 6, 2)},
		"a lost first":             {startedAt(5), appliedAt(6, 5, 2)},
		"a duplicate":              {startedAt(5), appliedAt(5, 4, 1), appliedAt(5, 4, 1)},
		"an older one":             {startedAt(5), appliedAt(5, 4, 1), appliedAt(3, 5, 2)},
		"a number left out":        {startedAt(5), appliedAt(5, 4, 1), appliedAt(6, 5, 3)},
		"a start that is too late": {startedAt(6), appliedAt(6, 5, 1)},
		"a start that is too soon": {startedAt(4), appliedAt(4, 3, 1)},
		"two starts":               {startedAt(5), appliedAt(5, 4, 1), startedAt(6)},
		"no start":                 {appliedAt(5, 4, 1)},
	} {
		t.Run(name, func(t *testing.T) {
			system := actortest.QuietSystem()
			member := newScripted(system, nil)
			member.play = func(attempt int, tell func(...any)) {
				from := member.asked[attempt-1]
				if attempt == 1 {
					tell(wrong...)
					return
				}
				tell(startedAt(from))
				for i := range uint64(4) {
					tell(appliedAt(from+i, from+i-1, i+1))
				}
			}
			c := New(system, member.pid)
			defer c.Close()
			var got []node.Index
			for _, command := range collectAll(t, actortest.Within(t, actortest.HangTimeout), c, 5,
				4) {
				got = append(got, command.Index)
			}
			if want := []node.Index{5, 6, 7, 8}; !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
			if len(member.asked) != 2 {
				t.Errorf("asked %d times, want twice", len(member.asked))
			}
		})
	}
}

// The stream tries one member after the other.
func TestAppliedAsksTheOtherMembers(t *testing.T) {
	for name, answer := range map[string]func() []any{
		"STOPPED at once": func() []any {
			return []any{request.EndOf(raftpb.SubscriptionEnded_STOPPED, 5)}
		},
		"STOPPED after a start": func() []any {
			return []any{startedAt(5), request.EndOf(raftpb.SubscriptionEnded_STOPPED, 5)}
		},
		"a snapshot": func() []any {
			return []any{request.EndOf(raftpb.SubscriptionEnded_SNAPSHOT, 50)}
		},
		"overloaded":    func() []any { return []any{reject.Overloaded("")} },
		"a dead letter": func() []any { return []any{&actor.DeadLetterResponse{}} },
	} {
		t.Run(name, func(t *testing.T) {
			system := actortest.QuietSystem()
			helpless := func(_ int, tell func(...any)) { tell(answer()...) }
			first, second := newScripted(system, helpless), newScripted(system, helpless)
			third := newScripted(system, func(_ int, tell func(...any)) { tell(startedAt(5), appliedAt(5, 4, 1)) })
			gone := actor.NewPID(system.Address(), "gone")
			c := New(system, first.pid, gone, second.pid, third.pid)
			defer c.Close()
			collectAll(t, actortest.Within(t, actortest.HangTimeout), c, 5, 1)
			for _, m := range []*scripted{first, second, third} {
				if !slices.Equal(m.asked, []uint64{5}) {
					t.Errorf("asked from %v, want from 5 once", m.asked)
				}
				if m.watchers != 0 {
					t.Errorf("watched by %d, want 0", m.watchers)
				}
			}
		})
	}
}

func TestAppliedContinuesWhenItsMemberEnds(t *testing.T) {
	system := actortest.QuietSystem()
	first := newScripted(system, func(int, func(...any)) {})
	first.dies = true
	second := newScripted(system, func(_ int, tell func(...any)) { tell(startedAt(5), appliedAt(5, 4, 1)) })
	c := New(system, first.pid, second.pid)
	defer c.Close()
	collectAll(t, actortest.Within(t, actortest.HangTimeout), c, 5, 1)
}

func TestAppliedIgnoresMessagesAfterTheEnd(t *testing.T) {
	system := actortest.QuietSystem()
	member := newScripted(system, func(attempt int, tell func(...any)) {
		from := uint64(4 + attempt)
		tell(startedAt(from), appliedAt(from, from-1, 1),
			request.EndOf(raftpb.SubscriptionEnded_STOPPED, node.Index(from+1)),
			appliedAt(from+1, from, 2))
	})
	c := New(system, member.pid)
	defer c.Close()
	collectAll(t, actortest.Within(t, actortest.HangTimeout), c, 5, 3)
	if want := []uint64{5, 6, 7}; !slices.Equal(member.asked, want) {
		t.Errorf("asked from %v, want %v", member.asked, want)
	}
}

// A member that could not continue before a new start may do so now.
func TestAppliedForgetsAGapAfterANewStart(t *testing.T) {
	system := actortest.QuietSystem()
	first := newScripted(system, func(attempt int, tell func(...any)) {
		if attempt == 1 {
			tell(request.EndOf(raftpb.SubscriptionEnded_SNAPSHOT, 50))
		} else {
			tell(startedAt(6), appliedAt(6, 5, 1))
		}
	})
	second := newScripted(system, func(_ int, tell func(...any)) {
		tell(startedAt(5), appliedAt(5, 4, 1), request.EndOf(raftpb.SubscriptionEnded_STOPPED, 6))
	})
	c := New(system, first.pid, second.pid)
	defer c.Close()
	collectAll(t, actortest.Within(t, actortest.HangTimeout), c, 5, 2)
}

// A stream from now on continues after the index of its first message.
func TestAppliedRemembersWhereItStarted(t *testing.T) {
	system := actortest.QuietSystem()
	first := newScripted(system, func(_ int, tell func(...any)) {
		tell(startedAt(7), request.EndOf(raftpb.SubscriptionEnded_STOPPED, 7))
	})
	second := newScripted(system, func(_ int, tell func(...any)) { tell(startedAt(7), appliedAt(9, 6, 1)) })
	c := New(system, first.pid, second.pid)
	defer c.Close()
	collectAll(t, actortest.Within(t, actortest.HangTimeout), c, 0, 1)
	if !slices.Equal(first.asked, []uint64{0}) || !slices.Equal(second.asked, []uint64{7}) {
		t.Errorf("asked from %v and %v, want from 0 and 7", first.asked, second.asked)
	}
}

// The nearest index that a member offers is the one to continue from.
func TestAppliedEndsOnlyIfASnapshotCoversItEverywhere(t *testing.T) {
	system := actortest.QuietSystem()
	at := func(resume node.Index) *scripted {
		return newScripted(system, func(_ int, tell func(...any)) {
			tell(request.EndOf(raftpb.SubscriptionEnded_SNAPSHOT, resume))
		})
	}
	members := []*scripted{at(50), at(40), at(60)}
	c := New(system, members[0].pid, members[1].pid, members[2].pid,
		actor.NewPID(system.Address(), "gone"))
	defer c.Close()
	_, err := collect(actortest.Within(t, actortest.HangTimeout), c, 5, 1)
	var gap *raftpb.CompactedError
	if !errors.As(err, &gap) || *gap != (raftpb.CompactedError{Requested: 5, FirstAvailable: 40}) {
		t.Errorf("got %v, want a gap from 5 to 40", err)
	}
	for _, m := range members {
		if len(m.asked) != 1 {
			t.Errorf("asked %d times, want once", len(m.asked))
		}
	}
}

func TestAppliedLearnsOfTheOtherMembersBeforeItReportsAGap(t *testing.T) {
	system := actortest.QuietSystem()
	given := newScripted(system, func(_ int, tell func(...any)) {
		tell(request.EndOf(raftpb.SubscriptionEnded_SNAPSHOT, 50))
	})
	given.status = &raftpb.Status{
		Group: "g", Id: 1, Members: []*raftpb.MemberInfo{{Id: 2, Voter: true}},
	}
	other := newScripted(system, func(_ int, tell func(...any)) {
		tell(startedAt(5), appliedAt(5, 4, 1))
	})
	pid, _ := system.ProcessRegistry.Add(given, actorname.MemberName("g", 1))
	system.ProcessRegistry.Add(other, actorname.MemberName("g", 2))
	c := New(system, pid)
	defer c.Close()
	if _, err := collect(actortest.Within(t, actortest.HangTimeout), c, 5, 1); err != nil {
		t.Errorf("got %v, want what the other member has", err)
	}
}

// A gap is reported only after all members.
func TestAppliedCountsMembersAndNotAttempts(t *testing.T) {
	system := actortest.QuietSystem()
	gap := request.EndOf(raftpb.SubscriptionEnded_SNAPSHOT, 50)
	first := newScripted(system, func(attempt int, tell func(...any)) {
		if attempt == 1 {
			tell(appliedAt(5, 4, 1)) // without a start: broken
		} else {
			tell(gap)
		}
	})
	second := newScripted(system, func(_ int, tell func(...any)) { tell(gap) })
	third := newScripted(system, func(_ int, tell func(...any)) { tell(startedAt(5), appliedAt(5, 4, 1)) })
	c := New(system, first.pid, second.pid, third.pid)
	defer c.Close()
	if _, err := collect(actortest.Within(t, actortest.HangTimeout), c, 5, 1); err != nil {
		t.Errorf("got %v, want what the third member has", err)
	}
}

func TestAppliedReturnsARejection(t *testing.T) {
	system := actortest.QuietSystem()
	member := newScripted(system, func(_ int, tell func(...any)) { tell(reject.Invalid("no")) })
	c := New(system, member.pid)
	defer c.Close()
	_, err := collect(actortest.Within(t, actortest.HangTimeout), c, 5, 1)
	var rejected *raftpb.RejectedError
	if !errors.As(err, &rejected) || rejected.Code != raftpb.Code_INVALID {
		t.Errorf("got %v, want the refusal", err)
	}
}

// A remote member is left even after the start, because messages may have been lost.
func TestAppliedLeavesASilentMember(t *testing.T) {
	system := actortest.QuietSystem()
	first := newScripted(system, func(int, func(...any)) {})
	second := newScripted(system, nil)
	second.pid = actor.NewPID("far.away:1", "member")
	system.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return second, pid.Address == second.pid.Address
	})
	second.play = func(attempt int, tell func(...any)) {
		if attempt == 1 {
			tell(startedAt(5), appliedAt(5, 4, 1))
		} else {
			tell(startedAt(6), appliedAt(6, 5, 1))
		}
	}
	c := New(system, first.pid, second.pid)
	defer c.Close()
	var got []node.Index
	s := &appliedStream{
		client: c, next: 5, timeout: 5 * time.Millisecond,
		yield: func(a hooks.Applied) bool {
			command := a.Command
			got = append(got, command.Index)
			return len(got) < 2
		},
	}
	if err := s.run(actortest.Within(t, actortest.HangTimeout)); err != nil ||
		!slices.Equal(got, []node.Index{5, 6}) {
		t.Errorf("got %v, %v, want 5 and 6", got, err)
	}
	if first.asked[0] != 5 || !slices.Equal(second.asked, []uint64{5, 6}) {
		t.Errorf("asked from %v and %v", first.asked, second.asked)
	}
}

// In one process no message is lost: silence means that there are no commands.
func TestAppliedStaysWithASilentLocalMember(t *testing.T) {
	system := actortest.QuietSystem()
	member := newScripted(system, func(_ int, tell func(...any)) { tell(startedAt(5)) })
	c := New(system, member.pid)
	defer c.Close()
	s := &appliedStream{client: c, next: 5, timeout: time.Millisecond}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := s.run(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
	if len(member.asked) != 1 {
		t.Errorf("asked %d times, want once", len(member.asked))
	}
}
