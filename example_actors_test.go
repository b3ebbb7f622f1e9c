package raftactor_test

import (
	"context"
	"fmt"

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
