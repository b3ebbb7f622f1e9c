package actortest

import (
	"slices"
	"testing"

	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A stream checks the messages to a subscriber: the stream has a start, there is no gap, there are
// no more messages than it has granted, and no message follows the end.
type CommandStream struct {
	testing.TB
	In *Inbox
	// Credit is the granted number of messages.
	Credit   uint64
	Started  bool
	Previous uint64
	Commands []string
	Indices  []uint64
	Ended    *raftpb.SubscriptionEnded
}

// NewStream returns the stream that arrives in an inbox.
func NewStream(tb testing.TB, in *Inbox) *CommandStream {
	return &CommandStream{TB: tb, In: in, Credit: request.CreditDefault}
}

// Take looks at what has arrived since.
func (s *CommandStream) Take() {
	s.Helper()
	for _, m := range s.In.Take() {
		if s.Ended != nil {
			s.Fatalf("got %v after the end", m)
		}
		switch m := m.(type) {
		case *raftpb.SubscriptionStarted:
			if s.Started {
				s.Fatalf("got a second %v", m)
			}
			s.Started, s.Previous = true, m.PreviousIndex
		case *raftpb.Applied:
			if !s.Started || m.PreviousIndex != s.Previous || m.Index <= m.PreviousIndex ||
				m.Term == 0 {
				s.Fatalf("got %v after %d (started: %v)", m, s.Previous, s.Started)
			}
			if m.Number != uint64(len(s.Commands)+1) || m.Number > s.Credit {
				s.Fatalf("got %v after %d, with a credit of %d", m, len(s.Commands), s.Credit)
			}
			s.Previous = m.Index
			s.Commands, s.Indices = append(s.Commands, string(m.Command)),
				append(s.Indices, m.Index)
		case *raftpb.SubscriptionEnded:
			s.Ended = m
		default:
			s.Fatalf("got %T{%v}", m, m)
		}
	}
}

// Subscribe subscribes to a member's commands from an index.
func (f *Fixture) Subscribe(id node.ID, from uint64) *CommandStream {
	f.Helper()
	return f.SubscribeFor(id, from, request.CreditDefault)
}

// SubscribeFor subscribes with a credit.
func (f *Fixture) SubscribeFor(id node.ID, from, credit uint64) *CommandStream {
	f.Helper()
	s := NewStream(f, f.Ask(id, &raftpb.Subscribe{FromIndex: from, Credit: credit}))
	s.Credit = credit
	f.Settle()
	s.Take()
	return s
}

// Grant grants credit up to a number.
func (s *CommandStream) Grant(f *Fixture, id node.ID, upTo uint64) {
	s.Credit = max(s.Credit, upTo)
	f.System.Root.Send(f.PIDs[id], &raftpb.GrantCredit{Subscriber: s.In.PID, UpTo: upTo})
}

// Expect wants the stream to have delivered these commands.
func (s *CommandStream) Expect(commands ...string) {
	s.Helper()
	s.Take()
	if !slices.Equal(s.Commands, commands) {
		s.Fatalf("got %q, want %q", s.Commands, commands)
	}
}

// ExpectEnd wants the stream to have ended for this reason.
func (s *CommandStream) ExpectEnd(reason raftpb.SubscriptionEnded_Reason, resume uint64) {
	s.Helper()
	s.Take()
	if s.Ended == nil || s.Ended.Reason != reason || s.Ended.ResumeIndex != resume {
		s.Fatalf("got %v, want %v and to resume at %d", s.Ended, reason, resume)
	}
}

// GrantAway grants from there.
func (s *CommandStream) GrantAway(f *Fixture, id node.ID, m *raftpb.GrantCredit) {
	s.Credit = max(s.Credit, m.UpTo)
	m.Subscriber = s.In.PID
	f.System.Root.Send(f.PID(id), m)
	f.Settle()
	s.Take()
}
