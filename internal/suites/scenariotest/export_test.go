package scenariotest

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// An export is a witness outside of its program: it outlives the actors and the processes that give
// it the commands of a group. It requires each command once and in order, or a true gap.
type export struct {
	program *program
	group   *group
	// cursor is that of the last command or state, or empty. The actor owns it.
	cursor string
	// length is that of the list, as far as the export has it.
	length  atomic.Int64
	crashes atomic.Int64
}

func (e *export) String() string {
	return fmt.Sprintf("the export of %v at %v", e.group, e.program)
}

// run keeps an actor at each replica that the program opens, until ctx is done.
func (e *export) run(ctx context.Context) {
	supervisors := []actor.SupervisorStrategy{
		actor.NewOneForOneStrategy(math.MaxInt, time.Second, actor.DefaultDecider),
		actor.NewExponentialBackoffStrategy(10*time.Millisecond, 5*time.Millisecond),
	}
	for ; ctx.Err() == nil; sleep(ctx, resumePause) {
		r := e.program.replicaOf(e.group)
		if r == nil || r.hasEnded() {
			continue
		}
		// The program also stops its subscriber now and then.
		following, end := context.WithTimeout(ctx, time.Second<<rand.N(6))
		root := r.run.system.Root.Copy().WithGuardian(supervisors[rand.N(len(supervisors))])
		pid := root.Spawn(actor.PropsFromProducer(func() actor.Actor {
			return &exporter{export: e, replica: r, end: end}
		}))
		select {
		case <-following.Done():
		case <-r.Done():
		}
		stopping, cancel := context.WithTimeout(context.Background(), closeTime)
		if err := raftactor.Poison(stopping, r.run.system, pid); stopping.Err() != nil {
			e.program.scenario.report("events: %v does not stop: %v", e, err)
		}
		cancel()
		end()
	}
}

// An exporter is the actor of ExampleValue_Cursor. It panics before or after some commands, and in
// some callbacks and messages of its own.
type exporter struct {
	*export
	replica *replica
	end     func()
	// hasCrashed: this instance must get nothing more from the library.
	hasCrashed bool
}

// A chore is an ordinary message.
type chore struct{}

func (e *exporter) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		if e.cursor == "" {
			e.replica.AskRead(ctx, func(l *list, err error) { e.onState(ctx, l, err) })
		} else {
			e.replica.SubscribeFrom(ctx, e.cursor)
		}
	case *raftactor.Applied[command, receipt]:
		e.mayCrash()
		e.store(m)
		if rand.N(8+4*e.crashes.Load()) == 0 {
			ctx.Send(ctx.Self(), chore{})
			e.replica.AskRead(ctx, func(*list, error) { e.mayCrash() })
		}
		e.mayCrash()
	case chore:
		e.mayCrash()
	case *raftactor.SubscriptionEnded:
		if errors.Is(m.Err, raft.ErrCompacted) {
			e.replica.checkGap(e.export, e.cursor, m.Err, false)
			e.cursor = ""
		}
		e.end()
	}
}

func (e *exporter) onState(ctx actor.Context, l *list, err error) {
	if err == nil {
		e.cursor, err = e.replica.Cursor(ctx)
	}
	if err != nil {
		e.end()
		return
	}
	e.length.Store(int64(l.Length))
	e.replica.Subscribe(ctx)
}

func (e *export) store(m *raftactor.Applied[command, receipt]) {
	e.cursor = m.Cursor
	if strings.HasPrefix(m.Cursor, strings.Repeat("0", 16)) {
		e.program.scenario.report("events: %v gets the cursor %s without a group", e, m.Cursor)
	}
	if m.Err != nil {
		return
	}
	want := e.group.ledger.at(int(e.length.Add(1)))
	if got := (entry{m.Command.Meta, m.Command.appended(), m.Result.digest}); got != want {
		e.program.scenario.report("events: %v gets %+v, want %+v", e, got, want)
	}
}

// mayCrash panics ever more rarely, because a burst would otherwise take long.
func (e *exporter) mayCrash() {
	if e.hasCrashed {
		e.program.scenario.report("events: %v runs after its panic", e.export)
	}
	if e.cursor != "" && rand.N(8+4*e.crashes.Load()) == 0 {
		e.crashes.Add(1)
		e.hasCrashed = true
		panic("the outside service is away")
	}
}

// checkComplete returns an error if the export lacks a command that a member has applied.
func (e *export) checkComplete(context.Context) error {
	if got, want := int(e.length.Load()), len(e.group.ledger.values()); got < want {
		return fmt.Errorf("events: %v stays at the length %d of %d", e, got, want)
	}
	return nil
}
