package raftactor_test

import (
	"context"
	"fmt"

	"example.com/raftactor"
)

type stock struct{ Sold int }

// A sale is the result of an order. If too few items are left, it says how many.
type sale struct {
	IsRefused bool
	Left      int
}

const itemsInStock = 10

func sell(s *stock, items int) (sale, error) {
	left := itemsInStock - s.Sold
	if items > left {
		return sale{IsRefused: true, Left: left}, nil // an error would discard the result
	}
	s.Sold += items
	return sale{Left: left - items}, nil
}

// An error of the apply function reaches the caller only as text, and without a result. A refusal
// that carries data is therefore a result.
func ExampleCommandError_refusalWithData() {
	ctx := context.Background()
	shop, err := raftactor.Open(newSystem(), "stock", raftactor.Options{}, sell)
	check(err)
	defer shop.Close(ctx)
	for range 2 {
		result, err := shop.Propose(ctx, 7)
		fmt.Printf("%+v %v\n", result, err)
	}
	// Output:
	// {IsRefused:false Left:3} <nil>
	// {IsRefused:true Left:3} <nil>
}
