package raftactor_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

type bank struct{ Accounts map[string]int }

type transfer struct {
	From, To string
	Amount   int
}

var errFunds = errors.New("insufficient funds")

func apply(b *bank, t transfer) (balance int, err error) {
	if b.Accounts == nil {
		b.Accounts = map[string]int{"ann": 100}
	}
	if b.Accounts[t.From] < t.Amount {
		return 0, errFunds
	}
	b.Accounts[t.From] -= t.Amount
	b.Accounts[t.To] += t.Amount
	return b.Accounts[t.From], nil
}

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}

func Example() {
	v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	ctx := context.Background()
	defer v.Close(ctx)
	fmt.Println(v.Propose(ctx, transfer{"ann", "bob", 30}))
	fmt.Println(v.Propose(ctx, transfer{"bob", "eve", 1000}))
	fmt.Println(v.Read(ctx, func(b *bank) { fmt.Println(b.Accounts) }))
	// Output:
	// 70 <nil>
	// 0 insufficient funds
	// map[ann:70 bob:30]
	// <nil>
}

func ExampleValue_ReadLocal() {
	members, err := raftactor.OpenLocal(newSystem(), "bank", 2, raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	ctx, writer, reader := context.Background(), members[0], members[1]
	defer reader.Close(ctx)
	if _, err := writer.Propose(ctx, transfer{"ann", "bob", 30}); err != nil {
		panic(err)
	}
	show := func(b *bank) { fmt.Println(b.Accounts) }
	index, err := reader.ReadLocal(ctx, writer.WriteIndex(), show) // waits for the transfer
	if err != nil {
		panic(err)
	}
	writer.Close(ctx) // the group loses its majority
	_, err = reader.ReadLocal(ctx, index, show)
	fmt.Println(err)
	// Output:
	// map[ann:70 bob:30]
	// map[ann:70 bob:30]
	// <nil>
}

func ExampleValue_Submit() {
	v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	ctx := context.Background()
	defer v.Close(ctx)
	var proposals []*raftactor.Proposal[int]
	for _, to := range []string{"bob", "eve", "joe"} {
		proposals = append(proposals, v.Submit(ctx, transfer{"ann", to, 30}))
	}
	for _, p := range proposals {
		if _, err := p.Result(); err != nil {
			fmt.Println(err)
		}
	}
	fmt.Println(v.Read(ctx, func(b *bank) { fmt.Println(b.Accounts) }))
	// Output:
	// map[ann:10 bob:30 eve:30 joe:30]
	// <nil>
}

func ExampleMap() {
	var ages raftactor.Map[string, int]
	ages.Set("eve", 25)
	ages.Set("ann", 30)
	ages.Set("bob", 40)
	for name, age := range ages.From("b") {
		fmt.Println(name, age)
	}
	ages.Delete("bob")
	encoded, _ := json.Marshal(ages)
	fmt.Println(ages, string(encoded))
	// Output:
	// bob 40
	// eve 25
	// map[ann:30 eve:25] {"ann":30,"eve":25}
}

// The best bids of an order book are those with the highest prices.
func ExampleMap_Backward() {
	var bids raftactor.Map[int, string]
	bids.Set(101, "ann")
	bids.Set(99, "bob")
	bids.Set(104, "eve")
	for price, name := range bids.Backward() {
		fmt.Println(price, name)
	}
	for price := range bids.BackwardFrom(100) {
		fmt.Println("the best bid up to 100 is", price)
		break
	}
	// Output:
	// 104 eve
	// 101 ann
	// 99 bob
	// the best bid up to 100 is 99
}
