package raftactor_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// A display outlives the restarts of its actor.
type display struct {
	rows      chan string
	cursor    string // of the last state or command that it shows, or empty
	hasFailed bool
}

// An adder proposes the numbers that it gets, and shows the commands of the whole group.
type adder struct {
	sum     *raftactor.Value[int, int, int] // the types of the state, commands and results
	display *display
}

func (a *adder) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		if a.display.cursor == "" {
			a.showState(ctx)
		} else {
			a.sum.SubscribeFrom(ctx, a.display.cursor)
		}
	case int:
		a.sum.Ask(ctx, m, func(_ int, err error) {
			if err != nil {
				log.Printf("adding %d: %v", m, err)
			}
		})
	case *raftactor.Applied[int, int]:
		if m.Command == 20 && !a.display.hasFailed {
			a.display.hasFailed = true
			panic("the display is down") // the supervisor restarts the actor
		}
		a.display.rows <- fmt.Sprintf("+%d = %d", m.Command, m.Result)
		a.display.cursor = m.Cursor
	case *raftactor.SubscriptionEnded:
		if errors.Is(m.Err, raft.ErrCompacted) {
			a.showState(ctx) // it has the effect of the missing commands
		} else {
			log.Print(m.Err) // for example, the value was closed
			ctx.Stop(ctx.Self())
		}
	}
}

func (a *adder) showState(ctx actor.Context) {
	a.display.cursor = ""
	a.sum.AskRead(ctx, func(total *int, err error) {
		check(err)           // after a panic, the actor restarts and reads again
		a.sum.Subscribe(ctx) // begins right after this state
		a.display.rows <- fmt.Sprint("total ", *total)
		a.display.cursor, err = a.sum.Cursor(ctx)
		check(err)
	})
}

// An actor shows the state, and then each command. It crashes at its second command, and resumes
// with that command. After a gap, it shows the state again.
func ExampleValue_Cursor() {
	system, d := newSystem(), &display{rows: make(chan string, 100)}
	sum, err := raftactor.Open(system, "sum", raftactor.Options{}, add)
	check(err)
	defer sum.Close(context.Background())
	pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return &adder{sum, d} }))
	defer system.Root.Stop(pid)
	fmt.Println(<-d.rows)
	for _, n := range []int{1, 20, 300} {
		system.Root.Send(pid, n)
	}
	for range 3 {
		fmt.Println(<-d.rows)
	}
	// Output:
	// total 0
	// +1 = 1
	// +20 = 21
	// +300 = 321
}
