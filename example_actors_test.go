package raftactor_test

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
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

// An actor reads the state, and then gets each later command with its result.
func ExampleValue_Subscribe() {
	system, done := newSystem(), make(chan struct{})
	v, err := raftactor.Open(system, "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	defer v.Close(context.Background())
	system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			v.AskRead(ctx, func(b *bank, err error) {
				if err != nil {
					panic(err)
				}
				fmt.Println(len(b.Accounts), "accounts")
				v.Subscribe(ctx)
				v.Ask(ctx, transfer{"ann", "bob", 30}, nil)
			})
		case *raftactor.Applied[transfer, int]:
			fmt.Println(m.Command, m.Result, m.Err)
			close(done)
		}
	}))
	<-done
	// Output:
	// 0 accounts
	// {ann bob 30} 70 <nil>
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
