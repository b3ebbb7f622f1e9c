package main

import (
	"encoding/json"

	"github.com/asynkron/protoactor-go/actor"
)

// histories has the cost of a history in files, for its writers and for its readers.
func histories(t *table) {
	inFiles := newGroup(t, setup{}, takeOrder)
	inMemory := newGroup(t, setup{historyBytes: -1}, takeOrder)
	for _, size := range orderSizes {
		name, o := "history/"+size.name+"/Propose", newOrder(size.bytes)
		t.add(name+"-in-memory", "", largeCalls, inMemory.propose(leader, largeInFlight, o))
		t.add(name, name+"-in-memory", largeCalls, inFiles.propose(leader, largeInFlight, o))
	}
	addReplays(t)
}

// addReplays adds the readers of a whole history. An operation is a command of 300 bytes, and the
// baseline decodes it.
func addReplays(t *table) {
	const baseline = "subscribe/json.Unmarshal"
	count, encoded := t.size(10_000, 100), must(json.Marshal(smallOrder))
	g := newGroup(t, withHistory, takeOrder).after(t, count, smallOrder)
	t.add(baseline, "", 1000, loop(func() { check(json.Unmarshal(encoded, new(order))) }))
	for _, p := range []place{leader, client} {
		t.addJob("subscribe/SubscribeFrom-"+string(p), baseline, count, func() {
			h := g()[p]
			a := newAudience(t, h.system, 1, count, replayerOf(h))
			h.system.Root.Send(a.pids[0], replay{})
			a.await()
		})
		t.addJob("history/Follow-"+string(p), baseline, count, func() { follow(g()[p], "", count) })
	}
	t.addJob("history/raftctl-log", baseline, count, func() {
		t.runRaftctlAt(g()[leader].address, "log")
	})
	t.addJob("history/raftctl-log-json", baseline, count, func() {
		t.runRaftctlAt(g()[leader].address, "log", "--json")
	})
}

// A replay makes a listener subscribe from the group's first command.
type replay struct{}

func replayerOf(h shopHost) listener {
	return func(ctx actor.Context, ready, got func()) {
		switch ctx.Message().(type) {
		case *actor.Started:
			ready()
		case replay:
			h.SubscribeFrom(ctx, "")
		default:
			receiveOrder(ctx, got)
		}
	}
}
