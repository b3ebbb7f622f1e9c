// These examples propose commands and read the state from goroutines.
//
// The other example files share the bank and the helpers of this one. But go doc shows an example
// with its types and functions only if it uses no name from a different file. The examples that
// have their own state or actor therefore do without these helpers.

package raftactor_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

type bank struct{ Accounts map[string]int }

type transfer struct {
	From, To string
	Amount   int
}

var errFunds = errors.New("insufficient funds")

func apply(b *bank, t transfer) (balance int, err error) {
	if b.Accounts == nil { // the state begins as the zero value
		b.Accounts = map[string]int{"ann": 100}
	}
	if b.Accounts[t.From] < t.Amount {
		return 0, errFunds
	}
	b.Accounts[t.From] -= t.Amount
	b.Accounts[t.To] += t.Amount
	return b.Accounts[t.From], nil
}

func check(err error) {
	if err != nil {
		panic(err)
	}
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

// A call has one of four outcomes.
func ExampleValue_Propose() {
	v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{}, apply)
	check(err)
	defer v.Close(context.Background())
	tooLarge := transfer{From: strings.Repeat("long", 1<<20)}
	for _, t := range []transfer{{"ann", "bob", 30}, {"bob", "eve", 1000}, tooLarge} {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		balance, err := v.Propose(ctx, t)
		switch commandErr := new(raftactor.CommandError); {
		case err == nil:
			fmt.Println("applied:", balance)
		case errors.As(err, &commandErr):
			fmt.Println("applied, with the error:", commandErr)
		case errors.Is(err, raft.ErrNotApplied):
			fmt.Println("not applied, now or later")
		default: // raft.ErrUnknown
			fmt.Println("may have been applied, or may still be")
		}
	}
	// Output:
	// applied: 70
	// applied, with the error: insufficient funds
	// not applied, now or later
}

func ExampleValue_Read() {
	v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{}, apply)
	check(err)
	ctx := context.Background()
	defer v.Close(ctx)
	_, err = v.Propose(ctx, transfer{"ann", "bob", 30})
	check(err)
	var balance int
	err = v.Read(ctx, func(b *bank) { balance = b.Accounts["bob"] })
	fmt.Println(balance, err)
	// Output: 30 <nil>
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
	writer.Close(ctx) // the group loses its quorum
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

// The first element has the present state, and each further one a command.
func ExampleValue_Watch() {
	ctx := context.Background()
	v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	defer v.Close(ctx)
	for change, err := range v.Watch(ctx) {
		if err != nil {
			panic(err)
		}
		if change.Command != nil {
			fmt.Println(*change.Command, "leaves", change.State.Accounts)
			break
		}
		fmt.Println("at first:", change.State.Accounts)
		v.Submit(ctx, transfer{"ann", "bob", 30})
	}
	// Output:
	// at first: map[]
	// {ann bob 30} leaves map[ann:70 bob:30]
}

var balanceOf = raftactor.NewQuery("balance", func(b *bank, name string) (int, error) {
	return b.Accounts[name], nil
})

// A query reads or watches a part of the state. It is made once, in a variable of the package:
//
//	var balanceOf = raftactor.NewQuery("balance", func(b *bank, name string) (int, error) {
//		return b.Accounts[name], nil
//	})
func ExampleQuery() {
	ctx := context.Background()
	v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	defer v.Close(ctx)
	for balance, err := range balanceOf.Watch(ctx, v, "bob") {
		fmt.Println("bob has", balance, err)
		if balance > 0 {
			break
		}
		v.Submit(ctx, transfer{"ann", "bob", 30})
	}
	balance, err := balanceOf.Get(ctx, v, "ann")
	fmt.Println(balance, err)
	// Output:
	// bob has 0 <nil>
	// bob has 30 <nil>
	// 70 <nil>
}
