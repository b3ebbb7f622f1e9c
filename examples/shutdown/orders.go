package main

import (
	"fmt"
	"net/http"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/router"

	"example.com/raftactor"
)

const (
	// requestTimeout covers the pricing and the 5 s of Ask.
	requestTimeout = 10 * time.Second
	pricingTimeout = 2 * time.Second
	pricerCount    = 4
)

type order struct {
	Item  string
	Cents int
}

type orderBook = raftactor.Value[[]order, order, int]

// record is the apply function. It returns the number of the order.
func record(all *[]order, o order) (int, error) {
	*all = append(*all, o)
	return len(*all), nil
}

// handler returns only when the actors have answered, so that http.Server.Shutdown waits for them.
func handler(system *actor.ActorSystem, orders *orderBook) http.Handler {
	pricers := system.Root.Spawn(router.NewRoundRobinPool(pricerCount, actor.WithFunc(price)))
	front := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(order); ok {
			ctx.Forward(ctx.Spawn(actor.PropsFromProducer(func() actor.Actor {
				return &checkout{orders: orders, pricers: pricers}
			})))
		}
	}))
	mux := http.NewServeMux()
	mux.HandleFunc("POST /orders/{item}", func(w http.ResponseWriter, r *http.Request) {
		request := order{Item: r.PathValue("item")}
		reply, err := system.Root.RequestFuture(front, request, requestTimeout).Result()
		if failure, ok := reply.(error); ok {
			err = failure
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, reply)
	})
	return mux
}

// A checkout is the actor of one request. It replies with the order's number, or with an error.
type checkout struct {
	orders  *orderBook
	pricers *actor.PID
}

func (c *checkout) Receive(ctx actor.Context) {
	request, ok := ctx.Message().(order)
	if !ok {
		return
	}
	finish := func(number int, err error) {
		if err != nil {
			ctx.Respond(err)
		} else {
			ctx.Respond(number)
		}
		ctx.Stop(ctx.Self())
	}
	priced := ctx.RequestFuture(c.pricers, request, pricingTimeout)
	ctx.ReenterAfter(priced, func(reply any, err error) {
		if err != nil {
			finish(0, fmt.Errorf("pricing %q: %w", request.Item, err))
			return
		}
		c.orders.Ask(ctx, reply.(order), finish)
	})
}

// price stands for the call of another service.
func price(ctx actor.Context) {
	if o, ok := ctx.Message().(order); ok {
		time.Sleep(10 * time.Millisecond)
		o.Cents = 100 * len(o.Item)
		ctx.Respond(o)
	}
}
