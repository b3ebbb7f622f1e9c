package raftactor_test

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/remoting"
)

// The PID of a value is a raft actor, which takes commands and returns results as bytes.
func ExampleMessages() {
	system := newSystem()
	sum, err := raftactor.Open(system, "sum", raftactor.Options{}, add)
	check(err)
	defer sum.Close(context.Background())

	var messages raftactor.Messages[int, int] // the types of commands and results
	request, err := messages.Propose(5)
	check(err)
	reply, err := system.Root.RequestFuture(sum.PID(), request, 10*time.Second).Result()
	check(err)
	switch m := reply.(type) {
	case *raft.Proposed:
		fmt.Println(messages.Result(m))
	case *raft.Rejected:
		fmt.Println(m.Code, m.Outcome, m.Detail)
	}
	// Output: 5 <nil>
}

// A subscriber with plain messages gets each command as bytes, and decodes it.
func ExampleMessages_Command() {
	system, done := newSystem(), make(chan struct{})
	sum, err := raftactor.Open(system, "sum", raftactor.Options{}, add)
	check(err)
	defer sum.Close(context.Background())
	for n := range 1100 {
		sum.Submit(context.Background(), n)
	}
	member := sum.PID()
	handle := func(m *raft.Applied) {
		if m.Number == 1100 {
			fmt.Println(raftactor.Messages[int, int]{}.Command(m))
			close(done)
		}
	}
	system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.Request(member, &raft.Subscribe{FromIndex: 1})
		case *raft.Applied:
			handle(m)
		}
	}))
	<-done
	// Output: 1099 <nil>
}

// A member shares the port of Proto.Actor's remoting.
func Example_remoting() {
	system, address := newSystem(), freeAddress()
	host, port := "127.0.0.1", int(netip.MustParseAddrPort(address).Port())
	founders := "1=" + address
	dir, err := os.MkdirTemp("", "sum")
	check(err)
	defer os.RemoveAll(dir)

	conns, err := raftremote.New(raftremote.Config{Listen: address, Insecure: true}) // or TLS
	check(err)
	r := remote.NewRemote(system, remote.Configure(host, port, conns.Options()...))
	check(conns.Attach(system)) // before remoting starts
	r.Start()
	sum, err := raftactor.Open(system, "sum",
		raftactor.Options{Remote: conns, Founders: founders, Dir: dir}, add)
	check(err)

	ctx := context.Background()
	fmt.Println(sum.Propose(ctx, 5))
	fmt.Println(sum.Close(ctx), conns.Stop(ctx)) // shut down in this order
	r.Shutdown(false)
	// Output:
	// 5 <nil>
	// <nil> <nil>
}

// A system with nothing but Proto.Actor's remoting sends a command to a member.
func Example_plainRemoting() {
	sender := newSystem()
	config := remote.Configure("app1", 7100, remoting.Prepare) // the member replies there
	remote.NewRemote(sender, config).Start()

	member := actor.NewPID("db1:7001", raft.Name("sum", 1))
	future := sender.Root.RequestFuture(member, &raft.Propose{Command: []byte("5")}, time.Minute)
	reply, err := future.Result()
	check(err)
	if proposed, ok := reply.(*raft.Proposed); ok {
		fmt.Println(raftactor.Messages[int, int]{}.Result(proposed))
	}
}
