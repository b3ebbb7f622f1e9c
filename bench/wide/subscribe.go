package main

import (
	"fmt"
	"iter"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// withHistory reserves a history that keeps all commands of a turn.
var withHistory = setup{historyBytes: 64 << 20}

// subscriptions has commands of 300 bytes. An operation is a command that all subscribers get. The
// baseline proposes it, and sends a pointer to as many plain actors.
func subscriptions(t *table) {
	plain, history := newGroup(t, setup{}, takeOrder), newGroup(t, withHistory, takeOrder)
	write := func(g shopGroup) load { return g.propose(leader, largeInFlight, smallOrder) }
	for _, count := range audienceSizes {
		baseline, least := fmt.Sprint("subscribe/Send/", count), max(16, 1024/count)
		t.add(baseline, "", least, both(write(plain), func(n int) {
			system := plain()[leader].system
			fanOut(t, system, system, count, n, &smallOrder)
		}))
		for _, p := range []place{leader, client} {
			add := func(prefix string, l load) {
				t.add(fmt.Sprint(prefix, string(p), "/", count), baseline, least, l)
			}
			subscribers := func(g shopGroup) load {
				return func(n int) {
					a := newAudience(t, g()[p].system, count, n, subscriberOf(g()[p]))
					write(g)(n)
					a.await()
				}
			}
			add("subscribe/", subscribers(plain))
			add("subscribe/history-", subscribers(history))
			add("watch/", watchers(t, plain.at(p), count, write(plain), watchState))
			add("watch/Query-", watchers(t, plain.at(p), count, write(plain), watchQuery))
			add("follow/", watchers(t, plain.at(p), count, write(plain), followNew))
		}
	}
}

// subscriberOf returns a listener for the commands that follow a read.
func subscriberOf(h shopHost) listener {
	return func(ctx actor.Context, ready, got func()) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			h.AskRead(ctx, func(_ *shop, err error) {
				check(err)
				h.Subscribe(ctx)
				ready()
			})
		}
		receiveOrder(ctx, got)
	}
}

// receiveOrder handles the messages of a subscription.
func receiveOrder(ctx actor.Context, got func()) {
	switch m := ctx.Message().(type) {
	case *raftactor.Applied[order, int]:
		got()
	case *raftactor.SubscriptionEnded:
		check(m.Err)
	}
}

func watchState(h shopHost, n int, ready func()) {
	awaitOrders(n, ready, func(yield func(int, error) bool) {
		for change, err := range h.Watch(background) {
			if !yield(must(change, err).State.Count, nil) {
				return
			}
		}
	})
}

func watchQuery(h shopHost, n int, ready func()) {
	awaitOrders(n, ready, orderCount.Watch(background, h, 0))
}

// awaitOrders calls ready at the first count of orders, and returns when that has grown by n.
func awaitOrders(n int, ready func(), counts iter.Seq2[int, error]) {
	first := -1
	for count, err := range counts {
		check(err)
		if first < 0 {
			first = count
			ready()
		} else if count >= first+n {
			return
		}
	}
}

func followNew(h shopHost, n int, ready func()) {
	cursor := cursorOf(h)
	ready()
	follow(h, cursor, n)
}

// follow decodes the n commands after a cursor.
func follow(h shopHost, cursor string, n int) {
	for r, err := range h.Follow(background, cursor) {
		must(must(r, err).Command())
		if n--; n == 0 {
			return
		}
	}
}
