// These examples follow the commands of a group, and resume after a failure.

package raftactor_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

func add(total *int, n int) (int, error) {
	*total += n
	return *total, nil
}

// An actor reads the state, and then gets each later command with its result.
func ExampleValue_Subscribe() {
	system, done := newSystem(), make(chan struct{})
	v, err := raftactor.Open(system, "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	defer v.Close(context.Background())
	system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			v.AskRead(ctx, func(b *bank, err error) {
				if err != nil {
					panic(err)
				}
				fmt.Println(len(b.Accounts), "accounts")
				v.Subscribe(ctx)
				v.Ask(ctx, transfer{"ann", "bob", 30}, nil)
			})
		case *raftactor.Applied[transfer, int]:
			fmt.Println(m.Command, m.Result, m.Err)
			close(done)
		}
	}))
	<-done
	// Output:
	// 0 accounts
	// {ann bob 30} 70 <nil>
}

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
		if err != nil {
			panic(err) // after a panic, the actor restarts and reads again
		}
		a.sum.Subscribe(ctx) // begins right after this state
		a.display.rows <- fmt.Sprint("total ", *total)
		a.display.cursor, err = a.sum.Cursor(ctx)
		if err != nil {
			panic(err)
		}
	})
}

// An actor shows the state, and then each command. It crashes at its second command, and resumes
// with that command. After a gap, it shows the state again.
func ExampleValue_Cursor() {
	system, d := actor.NewActorSystem(), &display{rows: make(chan string, 100)}
	sum, err := raftactor.Open(system, "sum", raftactor.Options{}, add)
	if err != nil {
		panic(err)
	}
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

// export copies each total to a database, from where it has stopped before.
func export(ctx context.Context, sum *raftactor.Value[int, int, int], db *database) error {
	for record, err := range sum.Follow(ctx, db.cursor) { // "" means the first command
		if err != nil {
			return err
		}
		if record.Err != nil {
			continue // the apply function has refused this command
		}
		if err := db.insert(record.Cursor, record.Result); err != nil {
			return err
		}
	}
	return nil
}

// An export fails at its second row, and its next run continues with that row.
func ExampleValue_Follow() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	sum, err := raftactor.Open(actor.NewActorSystem(), "sum", raftactor.Options{}, add)
	if err != nil {
		panic(err)
	}
	defer sum.Close(context.Background())
	for _, n := range []int{1, 20, 300} {
		sum.Submit(ctx, n)
	}
	db := &database{rows: make(chan int, 3)}
	fmt.Println(export(ctx, sum, db))
	go export(ctx, sum, db)
	fmt.Println(<-db.rows, <-db.rows, <-db.rows)
	// Output:
	// the database is down
	// 1 21 321
}

var totalOf = raftactor.NewQuery("total", func(total *int, _ struct{}) (int, error) {
	return *total, nil
})

// cache shows the total, and then each new one. After a gap, it starts again.
func cache(ctx context.Context, sum *raftactor.Value[int, int, int], show func(int)) error {
	for {
		total, cursor, err := totalOf.GetWithCursor(ctx, sum, struct{}{})
		if err != nil {
			return err
		}
		show(total)
		for record, err := range sum.Follow(ctx, cursor) { // begins right after that total
			if err != nil && !errors.Is(err, raft.ErrCompacted) {
				return err
			} else if err == nil && record.Err == nil {
				show(record.Result)
			}
		}
	}
}

// A cache reads the total, and then follows the commands after that total.
func ExampleQuery_GetWithCursor() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	sum, err := raftactor.Open(actor.NewActorSystem(), "sum", raftactor.Options{}, add)
	if err != nil {
		panic(err)
	}
	defer sum.Close(context.Background())
	_, err = sum.Propose(ctx, 1)
	if err != nil {
		panic(err)
	}
	totals := make(chan int)
	go cache(ctx, sum, func(total int) { totals <- total })
	fmt.Println(<-totals)
	sum.Submit(ctx, 20)
	fmt.Println(<-totals)
	// Output:
	// 1
	// 21
}

type order struct {
	Number int
	Item   string
}

type shop struct {
	Orders int
	Outbox []order
}

// A shopCommand orders an item, or confirms the export of the orders up to a number.
type shopCommand struct {
	Item     string
	Exported int
}

func applyToShop(s *shop, c shopCommand) (int, error) {
	if c.Item != "" {
		s.Orders++
		s.Outbox = append(s.Outbox, order{s.Orders, c.Item})
	}
	for len(s.Outbox) > 0 && s.Outbox[0].Number <= c.Exported {
		s.Outbox = s.Outbox[1:]
	}
	return s.Orders, nil
}

var oldest = raftactor.NewQuery("oldest", func(s *shop, count int) ([]order, error) {
	return s.Outbox[:min(count, len(s.Outbox))], nil
})

// A warehouse stands for an outside service. It ignores an order that it has had before.
type warehouse struct {
	last    int
	shipped chan string
}

func (w *warehouse) ship(orders []order) error {
	for _, o := range orders {
		if o.Number > w.last {
			w.last = o.Number
			w.shipped <- o.Item
			if o.Number == 2 {
				return errors.New("the reply was lost")
			}
		}
	}
	return nil
}

// retry wakes the exporter after a failure.
type retry struct{}

type exporter struct {
	shop       *raftactor.Value[shop, shopCommand, int]
	leadership *raftactor.Leadership[shopCommand, int]
	warehouse  *warehouse
	// isDue: the outbox may have changed since the last query began.
	isBusy, isDue bool
}

func (e *exporter) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		e.shop.Subscribe(ctx)
		e.export(ctx)
	case *raftactor.Applied[shopCommand, int], retry:
		e.export(ctx)
	case *raftactor.SubscriptionEnded:
		ctx.Stop(ctx.Self()) // WhileLeading starts another exporter
	}
}

func (e *exporter) export(ctx actor.Context) {
	if e.isBusy {
		e.isDue = true
		return
	}
	e.isBusy, e.isDue = true, false
	finish := func(_ int, err error) {
		e.isBusy = false
		if err != nil {
			root, self := ctx.ActorSystem().Root, ctx.Self()
			time.AfterFunc(200*time.Millisecond, func() { root.Send(self, retry{}) })
		} else if e.isDue {
			e.export(ctx)
		}
	}
	oldest.Ask(ctx, e.shop, 100, func(orders []order, err error) {
		if err != nil || len(orders) == 0 {
			finish(0, err)
		} else if err := e.warehouse.ship(orders); err != nil {
			finish(0, err)
		} else {
			e.leadership.Ask(ctx, shopCommand{Exported: orders[len(orders)-1].Number}, finish)
		}
	})
}

// A transactional outbox: the state keeps the orders that an actor on the leader has yet to export.
// The subscription only wakes the actor, so a gap does no harm. Delivery is at least once.
func Example_outbox() {
	v, err := raftactor.Open(actor.NewActorSystem(), "shop", raftactor.Options{}, applyToShop)
	if err != nil {
		panic(err)
	}
	defer v.Close(context.Background())
	w := &warehouse{shipped: make(chan string, 3)}
	_, err = v.WhileLeading(func(l *raftactor.Leadership[shopCommand, int]) *actor.Props {
		return actor.PropsFromProducer(func() actor.Actor {
			return &exporter{shop: v, leadership: l, warehouse: w}
		})
	})
	if err != nil {
		panic(err)
	}
	for _, item := range []string{"tea", "milk", "bread"} {
		_, err := v.Propose(context.Background(), shopCommand{Item: item})
		if err != nil {
			panic(err)
		}
	}
	fmt.Println(<-w.shipped, <-w.shipped, <-w.shipped)
	// Output:
	// tea milk bread
}
