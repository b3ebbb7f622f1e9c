package raftactor_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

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
	v, err := raftactor.Open(newSystem(), "shop", raftactor.Options{}, applyToShop)
	check(err)
	defer v.Close(context.Background())
	w := &warehouse{shipped: make(chan string, 3)}
	_, err = v.WhileLeading(func(l *raftactor.Leadership[shopCommand, int]) *actor.Props {
		return actor.PropsFromProducer(func() actor.Actor {
			return &exporter{shop: v, leadership: l, warehouse: w}
		})
	})
	check(err)
	for _, item := range []string{"tea", "milk", "bread"} {
		_, err := v.Propose(context.Background(), shopCommand{Item: item})
		check(err)
	}
	fmt.Println(<-w.shipped, <-w.shipped, <-w.shipped)
	// Output:
	// tea milk bread
}
