package client

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

func TestClientsShareOneSubscription(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(1, nil)
	before := f.System.EventStream.Length()
	clients := []*Client{
		clientOf(f, Config{}, 1), clientOf(f, Config{}, 1), clientOf(f, Config{}, 1),
	}
	for _, c := range clients {
		if got := f.System.EventStream.Length() - before; got != 1 {
			t.Errorf("got %d subscriptions, want 1", got)
		}
		c.Close()
	}
	if got := f.System.EventStream.Length() - before; got != 0 {
		t.Errorf("got %d subscriptions after the last client, want 0", got)
	}
}

func TestALostConnectionVisitsOnlyClientsThatAwaitAReply(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(1, nil)
	idle, busy := clientOf(f, Config{}, 1), clientOf(f, Config{}, 1)
	defer idle.Close()
	expectVisits := func(when string, want int) {
		t.Helper()
		if got := len(idle.remoteRequests.awaited.all()); got != want {
			t.Errorf("%s: got %d clients to visit, want %d", when, got, want)
		}
	}
	member, first := actor.NewPID("elsewhere:1", actorname.MemberName("g", 1)), new(request.Request)
	busy.remoteRequests.add(remoteRequest{Request: first, member: member})
	expectVisits("with a request", 1)
	f.System.EventStream.Publish(&node.AddressUnreachable{Address: member.Address})
	if !first.Answered.Load() {
		t.Error("the request is not rejected")
	}
	busy.remoteRequests.reject("")
	expectVisits("after its end", 0)
	busy.remoteRequests.add(remoteRequest{Request: new(request.Request), member: member})
	expectVisits("with another one", 1)
	busy.Close()
	expectVisits("after Close", 0)
}

// The transport rejects such a request itself, and knows that it has had no effect.
func TestAFailedDialPutsNoRequestInDoubt(t *testing.T) {
	f := actortest.NewFixture(t)
	f.NewStub(1, nil)
	c := clientOf(f, Config{}, 1)
	defer c.Close()
	member := actor.NewPID("elsewhere:1", actorname.MemberName("g", 1))
	unsent := new(request.Request)
	c.remoteRequests.add(remoteRequest{Request: unsent, member: member})
	f.System.EventStream.Publish(&node.AddressUnreachable{
		Address: member.Address, NothingInFlight: true,
	})
	if unsent.Answered.Load() {
		t.Error("the request is rejected")
	}
}
