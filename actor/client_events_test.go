package raft

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/node"
)

func TestClientsShareOneSubscription(t *testing.T) {
	f := newFixture(t)
	f.newStub(1, nil)
	before := f.system.EventStream.Length()
	clients := []*Client{f.client(ClientConfig{}, 1), f.client(ClientConfig{}, 1), f.client(ClientConfig{}, 1)}
	for _, c := range clients {
		if got := f.system.EventStream.Length() - before; got != 1 {
			t.Errorf("got %d subscriptions, want 1", got)
		}
		c.Close()
	}
	if got := f.system.EventStream.Length() - before; got != 0 {
		t.Errorf("got %d subscriptions after the last client, want 0", got)
	}
}

func TestALostConnectionVisitsOnlyClientsThatAwaitAReply(t *testing.T) {
	f := newFixture(t)
	f.newStub(1, nil)
	idle, busy := f.client(ClientConfig{}, 1), f.client(ClientConfig{}, 1)
	defer idle.Close()
	expectVisits := func(when string, want int) {
		t.Helper()
		if got := len(idle.remoteRequests.awaited.all()); got != want {
			t.Errorf("%s: got %d clients to visit, want %d", when, got, want)
		}
	}
	member, first := actor.NewPID("elsewhere:1", Name("g", 1)), new(request.Request)
	busy.remoteRequests.add(first, member)
	expectVisits("with a request", 1)
	f.system.EventStream.Publish(&node.AddressUnreachable{Address: member.Address})
	if !first.Answered.Load() {
		t.Error("the request is not rejected")
	}
	busy.remoteRequests.reject("")
	expectVisits("after its end", 0)
	busy.remoteRequests.add(new(request.Request), member)
	expectVisits("with another one", 1)
	busy.Close()
	expectVisits("after Close", 0)
}
