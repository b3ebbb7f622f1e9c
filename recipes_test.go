package raftactor_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftactortest"
)

// These tests put the code of examples through the faults and deployments that it is meant for.

func TestTheRemovalOfDeadVotersKeepsThree(t *testing.T) {
	sampletest.SkipIfQuick(t)
	type sum = *raftactor.Value[int, int, int]
	const grace = 20 * time.Second
	open := func(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (sum, error) {
		v, err := raftactor.Open(s, "sum", o, add)
		if err != nil {
			return nil, err
		}
		return v, removeDeadVoters(v, grace)
	}
	raftactortest.Run(t, 5, open, func(t *testing.T, f *raftactortest.Fleet[sum]) {
		expectVoters := func(after string, want int) {
			t.Helper()
			time.Sleep(3 * grace)
			status, err := f.Leader("sum").App().Status(t.Context())
			if got := len(votersIn(status)); got != want || err != nil {
				t.Fatalf("after %s: got %d voters and %v, want %d", after, got, err, want)
			}
		}
		partitionLeader := func(d time.Duration) {
			leader := f.Leader("sum")
			leader.Cut()
			time.Sleep(d)
			leader.Heal()
		}
		partitionLeader(grace / 2)
		expectVoters("a short partition", 5)
		partitionLeader(3 * grace)
		expectVoters("a long partition", 4)
		f.Leader("sum").Kill()
		expectVoters("a crash", 3)
		f.Leader("sum").Kill()
		expectVoters("a second crash", 3)
	})
}

func TestManyTimersOfOneTimeExpireWithoutAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		due := time.Now().Add(time.Minute)
		fill := raftactor.NewImport(func(q *Queue) (raft.Index, error) {
			for i := range 20 * timersMax {
				q.Timers.Set(fmt.Sprint(i), Timer{At: due})
			}
			return 0, nil
		})
		options := raftactor.Options{Import: fill}
		queue, err := raftactor.Open(newSystem(), "jobs", options, applyToQueue)
		check(err)
		defer queue.Close(t.Context())
		time.Sleep(time.Until(due) + 200*time.Millisecond)
		check(queue.Read(t.Context(), func(q *Queue) {
			if left := q.Timers.Len(); left > 0 {
				t.Errorf("%d timers are left", left)
			}
		}))
	})
}

func TestAHigherLimitTakesAnExporterPastALargeResult(t *testing.T) {
	sampletest.SkipIfQuick(t)
	type text = *raftactor.Value[int, int, string]
	const resultBytes = 6 << 20
	repeat := func(_ *int, bytes int) (string, error) { return strings.Repeat("x", bytes), nil }
	member := func(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (text, error) {
		return raftactor.Open(s, "text", o, repeat)
	}
	raftactortest.Run(t, 1, member, func(t *testing.T, f *raftactortest.Fleet[text]) {
		_, err := f.Leader("text").App().Propose(t.Context(), resultBytes)
		check(err)
		for limit, want := range map[int]error{0: raft.ErrTooLarge, resultBytes: nil} {
			first := make(chan error, 1)
			f.Add(func(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (text, error) {
				options := raftactor.Options{Insecure: true}
				options.Limits.CommandBytesMax = limit
				v, err := raftactor.Connect(s, "text", o.Join, options, repeat)
				check(err)
				s.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
					switch m := ctx.Message().(type) {
					case *actor.Started:
						v.SubscribeFrom(ctx, "")
					case *raftactor.Applied[int, string]:
						first <- nil
					case *raftactor.SubscriptionEnded:
						first <- m.Err
					}
				}))
				return v, nil
			})
			if err := <-first; !errors.Is(err, want) {
				t.Errorf("with CommandBytesMax %d: got %v, want %v", limit, err, want)
			}
		}
	})
}

// An anyHall hides the type of the commands, which differs between the versions.
type anyHall interface {
	Status(context.Context) (*raft.Status, error)
	TransferLeadership(context.Context, uint64) error
	PID() *actor.PID
	Err() error
}

type hallProcess struct {
	anyHall
	system *actor.ActorSystem
}

type hallFleet = raftactortest.Fleet[hallProcess]

func hallProgram[C any](
	version uint32, apply func(*hall, C) (int, error),
) raftactortest.Program[hallProcess] {
	return func(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (hallProcess, error) {
		o.Version = version
		v, err := raftactor.Open(s, "hall", o, apply)
		return hallProcess{v, s}, err
	}
}

// leadWith restarts process 1 with a program, and makes it the leader.
func leadWith(f *hallFleet, program raftactortest.Program[hallProcess]) {
	p := f.Process(1)
	p.Stop()
	p.Install(program)
	p.Start()
	f.AwaitReady()
	check(p.App().TransferLeadership(context.Background(), 1))
}

// proposeAtFirst returns the error of a command of process 1.
func proposeAtFirst[C any](f *hallFleet, command C) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_, err := f.Process(1).App().anyHall.(*raftactor.Value[hall, C, int]).Propose(ctx, command)
	return err
}

func TestAFixIsNotedUntilItIsActivated(t *testing.T) {
	first, second := hallProgram(1, oldBook), hallProgram(2, book)
	raftactortest.Run(t, 3, first, func(t *testing.T, f *hallFleet) {
		expect := func(step string, got, want error, isNoted bool) {
			t.Helper()
			if !errors.Is(got, want) {
				t.Errorf("%s: got %v, want %v", step, got, want)
			}
			time.Sleep(5 * time.Second)
			for _, p := range f.Processes() {
				status, err := p.App().Status(t.Context())
				check(err)
				if strings.Contains(fmt.Sprint(status.Notes), "MinVersion") != isNoted {
					t.Errorf("%s: %v has the notes %q", step, p, status.Notes)
				}
			}
		}
		expect("the first version", proposeAtFirst(f, oldBooking{Seats: 1}), nil, false)
		leadWith(f, second)
		expect("a canary", proposeAtFirst(f, booking{Seats: capacity + 1}), nil, false)
		if proposeAtFirst(f, booking{Meals: []string{}}) == nil {
			t.Error("the canary has applied an empty list beside old members")
		}
		leadWith(f, first)
		expect("its rollback", proposeAtFirst(f, oldBooking{Seats: 1}), nil, false)
		f.Upgrade(second)
		expect("the upgrade", proposeAtFirst(f, booking{Seats: 1}), nil, true)
		expect("the activation", proposeAtFirst(f, booking{Activate: 2}), nil, false)
		expect("the fix", proposeAtFirst(f, booking{Seats: 1}), errSoldOut, false)
	})
}

// A carelessBooking takes an empty list for an unused field.
type carelessBooking struct{ Meals []string }

func (b carelessBooking) MinVersion() uint32 { return 1 + uint32(min(len(b.Meals), 1)) }

// A fractionalBooking has changed the type of a field.
type fractionalBooking struct{ Seats float64 }

func (fractionalBooking) MinVersion() uint32 { return 1 }

func TestAMemberThatCannotDecodeACanarysCommandNamesMinVersion(t *testing.T) {
	t.Run("an empty list", stopsOldMembers(carelessBooking{Meals: []string{}}))
	t.Run("a different type", stopsOldMembers(fractionalBooking{Seats: 0.5}))
}

func stopsOldMembers[C any](command C) func(*testing.T) {
	canary := hallProgram(2, func(*hall, C) (int, error) { return 0, nil })
	return func(t *testing.T) {
		raftactortest.Run(t, 3, hallProgram(1, oldBook), func(t *testing.T, f *hallFleet) {
			leadWith(f, canary)
			check(proposeAtFirst(f, command))
			time.Sleep(5 * time.Second)
			for _, p := range f.Processes()[1:] {
				if err := p.App().Err(); !strings.Contains(fmt.Sprint(err), "MinVersion") {
					t.Errorf("%v: got %v, want an error that names MinVersion", p, err)
				}
				p.Stop()
				p.Install(canary) // as the error advises
				p.Start()
			}
			f.AwaitReady()
		})
	}
}

// A refund has no new field, so only its MinVersion keeps it from older members.
type refund struct{ Seats int }

func (refund) MinVersion() uint32 { return 2 }

func TestAnOldMemberRejectsAPlainMessageThatNeedsANewVersion(t *testing.T) {
	raftactortest.Run(t, 3, hallProgram(1, oldBook), func(t *testing.T, f *hallFleet) {
		request, err := raftactor.Messages[refund, int]{}.Propose(refund{Seats: -1})
		check(err)
		send := func() any {
			app := f.Process(2).App()
			reply, err := app.system.Root.RequestFuture(app.PID(), request, time.Minute).Result()
			check(err)
			return reply
		}
		if _, ok := send().(*raft.Rejected); !ok {
			t.Error("version 1 has accepted the command")
		}
		f.Upgrade(hallProgram(2, func(*hall, refund) (int, error) { return 0, nil }))
		if rejected, ok := send().(*raft.Rejected); ok {
			t.Errorf("version 2 has rejected the command: %v", rejected)
		}
	})
}
