// These examples use a value from actors: with callbacks, with plain messages, and over remoting.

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

// An actor does not wait for its command. The function runs in a later turn of the actor.
func ExampleValue_Ask() {
	system, done := newSystem(), make(chan struct{})
	v, err := raftactor.Open(system, "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	defer v.Close(context.Background())
	system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			v.Ask(ctx, transfer{"ann", "bob", 30}, func(balance int, err error) {
				fmt.Println(balance, err)
				close(done)
			})
		}
	}))
	<-done
	// Output: 70 <nil>
}

// Poison waits for the callback, which Proto.Actor's own Poison would drop.
func ExamplePoison() {
	system := newSystem()
	v, err := raftactor.Open(system, "bank", raftactor.Options{}, apply)
	check(err)
	defer v.Close(context.Background())
	teller := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if t, ok := ctx.Message().(transfer); ok {
			v.Ask(ctx, t, func(balance int, err error) { fmt.Println(balance, err) })
		}
	}))
	system.Root.Send(teller, transfer{"ann", "bob", 30})
	fmt.Println("stopped:", raftactor.Poison(context.Background(), system, teller))
	// Output:
	// 70 <nil>
	// stopped: <nil>
}

type receipt struct {
	Balance int
	Err     error
}

// The callback can respond to the sender of the message that has caused the command.
func ExampleValue_Ask_respond() {
	system := newSystem()
	v, err := raftactor.Open(system, "bank", raftactor.Options{}, apply)
	check(err)
	defer v.Close(context.Background())
	teller := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if t, ok := ctx.Message().(transfer); ok {
			v.Ask(ctx, t, func(balance int, err error) {
				ctx.Respond(&receipt{Balance: balance, Err: err})
			})
		}
	}))
	fmt.Println(system.Root.RequestFuture(teller, transfer{"ann", "bob", 30}, time.Minute).Result())
	// Output: &{70 <nil>} <nil>
}

// Each process calls WhileLeading, and the actor runs in the one that leads.
func ExampleValue_WhileLeading() {
	v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	defer v.Close(context.Background())
	done := make(chan struct{})
	stop, err := v.WhileLeading(func(lead *raftactor.Leadership[transfer, int]) *actor.Props {
		return actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); ok {
				lead.Ask(ctx, transfer{"ann", "fees", 1}, func(balance int, err error) {
					fmt.Println("after the fee:", balance, err)
					close(done)
				})
			}
		})
	})
	if err != nil {
		panic(err)
	}
	defer stop()
	<-done
	// Output: after the fee: 99 <nil>
}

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
