package raftactor_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// A database stands for an outside service. Its second call fails.
type database struct {
	rows   chan int
	cursor string
	calls  int
}

// insert stores a row and its cursor in one transaction.
func (d *database) insert(cursor string, total int) error {
	if d.calls++; d.calls == 2 {
		return errors.New("the database is down")
	}
	d.cursor = cursor
	d.rows <- total
	return nil
}

// An actor copies each total to a database. It crashes when the database fails, and its next
// instance continues with the same command.
func ExampleValue_SubscribeFrom() {
	system, db := newSystem(), &database{rows: make(chan int, 3)}
	sum, err := raftactor.Open(system, "sum", raftactor.Options{}, add)
	check(err)
	defer sum.Close(context.Background())
	pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			sum.SubscribeFrom(ctx, db.cursor) // the empty cursor means the first command
		case *raftactor.Applied[int, int]:
			check(db.insert(m.Cursor, m.Result)) // after a panic, the actor restarts
		case *raftactor.SubscriptionEnded:
			log.Print("the export has stopped: ", m.Err)
			ctx.Stop(ctx.Self())
		}
	}))
	defer system.Root.Stop(pid)
	for _, n := range []int{1, 20, 300} {
		sum.Submit(context.Background(), n)
	}
	fmt.Println(<-db.rows, <-db.rows, <-db.rows)
	// Output:
	// 1 21 321
}
