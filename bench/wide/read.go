package main

import "github.com/asynkron/protoactor-go/actor"

// reads has each kind of read at each place, on a small state.
func reads(t *table) {
	const many, single = "read/leader/Read", "read/leader/1-in-flight"
	const singleReads = 2 * singleCalls
	g := newGroup(t, setup{}, takeOrder).after(t, 1, smallOrder)
	for _, p := range places {
		name := "read/" + string(p) + "/"
		calls := func(call func(shopHost)) load { return callers(g.at(p), inFlight, call) }
		t.add(name+"Read", many, manyCalls, calls(read))
		t.add(name+"1-in-flight", single, singleReads, callers(g.at(p), 1, read))
		t.add(name+"ReadLocal", name+"Read", manyCalls, calls(readLocal))
		t.add(name+"AskRead", name+"Read", manyCalls, g.asks(p, inFlight, askRead))
		t.add(name+"AskRead-1-in-flight", name+"1-in-flight", singleReads, g.asks(p, 1, askRead))
		t.add(name+"AskReadLocal", name+"ReadLocal", manyCalls, g.asks(p, inFlight, askReadLocal))
		t.add(name+"Query.Get", many, manyCalls, calls(getCount))
		t.add(name+"Query.GetLocal", name+"Query.Get", manyCalls, calls(getCountLocal))
		t.add(name+"Query.GetWithCursor", name+"Query.Get", manyCalls, calls(func(h shopHost) {
			cursorOf(h)
		}))
		t.add(name+"Query.Ask", name+"Query.Get", manyCalls, g.asks(p, inFlight, askCount))
	}
}

// largeAnswers has reads that return an order. The baseline encodes and decodes it with
// encoding/json.
func largeAnswers(t *table) {
	for _, size := range orderSizes {
		name, o := "read/"+size.name+"/", newOrder(size.bytes)
		g := newGroup(t, setup{}, takeOrder).after(t, 1, o)
		add := func(suffix string, p place, call func(shopHost)) {
			t.add(name+suffix, name+"json", largeInFlight, callers(g.at(p), largeInFlight, call))
		}
		t.add(name+"json", "", largeInFlight, jsonWork(o, 1))
		add("Query.Get-leader", leader, getOrder)
		add("Query.Get-client", client, getOrder)
		add("Read-client", client, read)
	}
}

func read(h shopHost)      { check(h.Read(background, func(*shop) {})) }
func readLocal(h shopHost) { must(h.ReadLocal(background, 0, func(*shop) {})) }
func getCount(h shopHost)  { must(orderCount.Get(background, h, 0)) }
func getOrder(h shopHost)  { must(lastOrder.Get(background, h, 0)) }

func getCountLocal(h shopHost) {
	_, _, err := orderCount.GetLocal(background, h, 0, 0)
	check(err)
}

// cursorOf returns the cursor of the current state.
func cursorOf(h shopHost) string {
	_, cursor, err := orderCount.GetWithCursor(background, h, 0)
	return must(cursor, err)
}

func askRead(h shopHost, ctx actor.Context, done func(error)) {
	h.AskRead(ctx, func(_ *shop, err error) { done(err) })
}

func askReadLocal(h shopHost, ctx actor.Context, done func(error)) {
	h.AskReadLocal(ctx, 0, func(_ *shop, _ uint64, err error) { done(err) })
}

func askCount(h shopHost, ctx actor.Context, done func(error)) {
	orderCount.Ask(ctx, h, 0, func(_ int, err error) { done(err) })
}
