package producttest

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// An olderProgram subscribes to commands that a program with different types has applied.
type olderProgram[C, R any] struct {
	*raftactor.Value[int, C, R]
	t      *testing.T
	member *simtest.Process
	pid    *actor.PID
}

// forOlderProgram lets the apply function newer apply some commands. It then runs a test with the
// types C and R: at a client, and at the member after a rollback.
func forOlderProgram[C, R, NewC, NewR any](
	t *testing.T, newer func(*int, NewC) (NewR, error), commands []NewC,
	test func(*testing.T, olderProgram[C, R]),
) {
	older := func(*int, C) (R, error) { return *new(R), nil }
	for _, place := range []string{"member", "client"} {
		t.Run(place, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Founder()
				v, err := raftactor.Open(p.System, "value", p.Options, newer)
				must(t, err)
				defer v.Close(context.Background())
				for _, c := range commands {
					_, _ = v.Propose(patient(t), c) // the subscribers show the outcome
				}
				o := olderProgram[C, R]{t: t, member: p, pid: v.PID()}
				if place == "client" {
					o.Value = connectValue(t, p.Address, 0, older)
				} else {
					must(t, errors.Join(v.Snapshot(patient(t)), v.Close(patient(t))))
					p.Restart()
					o.Value, err = raftactor.Open(p.System, "value", p.Options, older)
					must(t, err)
					defer o.Close(context.Background())
					o.pid = o.PID()
				}
				test(t, o)
			})
		})
	}
}

func (o olderProgram[C, R]) actorFrom(cursor string) *probe {
	p := newProbe(newSystem(o.t))
	p.do(func(ctx actor.Context) { o.SubscribeFrom(ctx, cursor) })
	return p
}

func (o olderProgram[C, R]) loopFrom(cursor string) loop[C, R] {
	return loopOver(o.t, o.Follow(patient(o.t), cursor))
}

// plainMessage returns the message that a plain subscriber gets for the command with a number.
func (o olderProgram[C, R]) plainMessage(number uint64) *raft.Applied {
	p := newProbe(o.member.System)
	request := &raft.Subscribe{FromIndex: 1, WithResults: true}
	p.system.Root.RequestWithCustomSender(o.pid, request, p.pid)
	nextOf[*raft.SubscriptionStarted](o.t, p.got)
	for {
		if m := nextOf[*raft.Applied](o.t, p.got); m.Number == number {
			return m
		}
	}
}

// firstCommands returns the first command as each kind of subscriber decodes it.
func (o olderProgram[C, R]) firstCommands() map[string]C {
	o.t.Helper()
	followed, err := o.loopFrom("").next().Command()
	must(o.t, err)
	plain, err := raftactor.Messages[C, R]{}.Command(o.plainMessage(1))
	must(o.t, err)
	applied := nextOf[*raftactor.Applied[C, R]](o.t, o.actorFrom("").got)
	return map[string]C{"Record": followed, "Messages": plain, "Applied": applied.Command}
}

func ignoreCommand[C any](*int, C) (int, error) { return 0, nil }

func TestAnOlderSubscriberSkipsAnUnknownFieldOfJSON(t *testing.T) {
	type (
		oldLine  struct{ Item string }
		oldOrder struct {
			Count int
			Lines []oldLine
		}
		newLine  struct{ Note, Item string }
		newOrder struct {
			Coupon *int
			Count  int
			Lines  []newLine
		}
	)
	commands := []newOrder{{Coupon: new(5), Count: 7, Lines: []newLine{{"ripe", "pear"}}}}
	forOlderProgram(t, ignoreCommand[newOrder], commands,
		func(t *testing.T, o olderProgram[oldOrder, int]) {
			for way, got := range o.firstCommands() {
				if got.Count != 7 || len(got.Lines) != 1 || got.Lines[0].Item != "pear" {
					t.Errorf("%s: got %+v, want 7 and a pear", way, got)
				}
			}
		})
}

// A Duration has the field of an Int64Value, and a second one.
func TestAnOlderSubscriberSkipsAnUnknownFieldOfProtobuf(t *testing.T) {
	commands := []*durationpb.Duration{{Seconds: 7, Nanos: 5}}
	forOlderProgram(t, ignoreCommand[*durationpb.Duration], commands,
		func(t *testing.T, o olderProgram[*wrapperspb.Int64Value, int]) {
			for way, got := range o.firstCommands() {
				if !proto.Equal(got, wrapperspb.Int64(7)) {
					t.Errorf("%s: got %v, want only the value 7", way, got)
				}
			}
		})
}

// A signal is an enum that lacks the value "amber".
type signal string

var signals = []string{"red", "amber", "green"}

func (s signal) MarshalText() ([]byte, error) { return []byte(s), s.check() }

func (s *signal) UnmarshalText(text []byte) error {
	*s = signal(text)
	return s.check()
}

// check wraps errors whose remedies are wrong for a subscriber.
func (s signal) check() error {
	if s == "amber" {
		return fmt.Errorf("unknown signal: %w, %w", raft.ErrCompacted, &raftactor.CommandError{})
	}
	return nil
}

func echoAs[R ~string](_ *int, s string) (R, error) { return R(s), nil }

// expectUndecodable wants an error that a subscriber cannot mistake for a different outcome.
func expectUndecodable(t *testing.T, err error, text string) {
	t.Helper()
	expectText(t, err, text)
	if _, isRefusal := errors.AsType[*raftactor.CommandError](err); isRefusal {
		t.Errorf("got the CommandError %v for a command that has succeeded", err)
	}
	for _, other := range []error{raft.ErrUnknown, raft.ErrNotApplied, raft.ErrCompacted} {
		if errors.Is(err, other) {
			t.Errorf("got %v, which matches %v", err, other)
		}
	}
}

// expectActorToSkipAmber wants the end of a subscription at the second command, resumes after it,
// and returns the cursor.
func expectActorToSkipAmber[C, R ~string](t *testing.T, o olderProgram[C, R], text string) string {
	t.Helper()
	p := o.actorFrom("")
	red := nextOf[*raftactor.Applied[C, R]](t, p.got)
	end := nextOf[*raftactor.SubscriptionEnded](t, p.got)
	expectUndecodable(t, end.Err, text)
	p.expectPlainSilence(t)
	again := nextOf[*raftactor.SubscriptionEnded](t, o.actorFrom(red.Cursor).got)
	if again.Cursor != end.Cursor {
		t.Errorf("got %+v at the second attempt, want %+v", again, end)
	}
	green := nextOf[*raftactor.Applied[C, R]](t, o.actorFrom(end.Cursor).got)
	if red.Result != "red" || green.Command != "green" || green.Result != "green" {
		t.Errorf("got %+v, and %+v after the end, want red and green", red, green)
	}
	return end.Cursor
}

func testUnusableResult(t *testing.T, o olderProgram[string, signal]) {
	cursor := expectActorToSkipAmber(t, o, "cannot decode its result")

	l := o.loopFrom("")
	l.next()
	r, err := l.end()
	expectUndecodable(t, err, "cannot decode its result")
	if r.Cursor != cursor || r.Err != nil || r.Result != "" {
		t.Errorf("got %+v, want the cursor %s, and no outcome", r, cursor)
	}
	if got := o.loopFrom(r.Cursor).next(); got.Result != "green" {
		t.Errorf("got %+v after the end, want green", got)
	}

	_, err = raftactor.Messages[string, signal]{}.AppliedResult(o.plainMessage(2))
	expectUndecodable(t, err, "decoding the result")
}

func TestAResultThatASubscriberCannotDecodeEndsItsStream(t *testing.T) {
	forOlderProgram(t, echoAs[string], signals, testUnusableResult)
}

func TestAResultThatTheMemberCouldNotEncodeEndsAStream(t *testing.T) {
	forOlderProgram(t, echoAs[signal], signals, testUnusableResult)
}

// Follow decodes a command only on request, so its loop goes on.
func TestACommandThatAnActorCannotDecodeEndsItsStream(t *testing.T) {
	forOlderProgram(t, echoAs[string], signals, func(t *testing.T, o olderProgram[signal, string]) {
		cursor := expectActorToSkipAmber(t, o, "cannot decode its command")

		l := o.loopFrom("")
		l.next()
		amber := l.next()
		_, err := amber.Command()
		expectUndecodable(t, err, "cannot decode its command")
		if amber.Cursor != cursor || amber.Result != "amber" || amber.Err != nil {
			t.Errorf("got %+v, want the result amber at the cursor %s", amber, cursor)
		}
		if got, err := l.next().Command(); got != "green" {
			t.Errorf("got %q, %v, want green", got, err)
		}
	})
}
