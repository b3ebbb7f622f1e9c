package raftactor_test

import (
	"context"
	"fmt"

	"example.com/raftactor"
)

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
