package main

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// addTopics compares a message to the subscribers of a topic with a call to a grain, plus a message
// to as many plain actors. It compares a stored subscription with the write of a durable grain.
func addTopics(t *table, members func() *grainCluster) {
	news := wrapperspb.String("news")
	for _, count := range []int{1, 100} {
		baseline, topic := fmt.Sprint("topic/Send/", count), fmt.Sprint("topic", count)
		t.add(baseline, "", largeCalls, func(n int) {
			c := members()
			c.call(ordinary, writeState, n)
			fanOut(t, c.ActorSystem, c.ActorSystem, count, n, news)
		})
		t.add(fmt.Sprint("topic/Publish/", count), baseline, largeCalls, func(n int) {
			c := members()
			a := newAudience(t, c.ActorSystem, count, n, listenFor[*wrapperspb.StringValue]())
			t.untimed(func() { forAll(a.pids, topic, c.SubscribeByPid) })
			publisher := c.Publisher()
			share(n, largeInFlight, func(int) { must(publisher.Publish(background, topic, news)) })
			a.finished.Wait()
			t.untimed(func() { forAll(a.pids, topic, c.UnsubscribeByPid) })
			a.await()
		})
	}
	subscriber := fixture(t, func() *actor.PID {
		return members().ActorSystem.Root.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
	})
	t.add("topic/Subscribe+Unsubscribe", "grain/100B/write", largeCalls, func(n int) {
		c, pid := members(), subscriber()
		share(n, largeInFlight, func(k int) {
			topic := fmt.Sprint("news", k%largeInFlight)
			must(c.SubscribeByPid(topic, pid))
			must(c.UnsubscribeByPid(topic, pid))
		})
	})
}

// forAll subscribes or unsubscribes actors.
func forAll[R any](
	pids []*actor.PID, topic string,
	change func(string, *actor.PID, ...cluster.GrainCallOption) (R, error),
) {
	for _, pid := range pids {
		must(change(topic, pid))
	}
}
