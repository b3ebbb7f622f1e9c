package raftactor_test

import (
	"context"
	"fmt"

	"example.com/raftactor"
)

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
