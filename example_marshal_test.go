package raftactor_test

import (
	"fmt"

	"example.com/raftactor"
)

func ExampleMarshalState() {
	type stock struct {
		Items    map[string]int
		Reserved int
	}
	data, err := raftactor.MarshalState(&stock{Items: map[string]int{"tea": 3}, Reserved: 1})
	if err != nil {
		panic(err)
	}
	var restored stock
	fmt.Println(raftactor.UnmarshalState(data, &restored), restored)

	// An older program drops no field.
	var older struct{ Items map[string]int }
	fmt.Println(raftactor.UnmarshalState(data, &older) != nil)
	// Output:
	// <nil> {map[tea:3] 1}
	// true
}
