package raftactor_test

import (
	"context"
	"errors"
	"fmt"

	"example.com/raftactor"
)

// A listCommand has one field for each kind of command. A caller sets exactly one.
type listCommand struct {
	Add   *addItem   `json:",omitzero"`
	Clear *clearList `json:",omitzero"`
}

type (
	addItem   struct{ Name string }
	clearList struct{}
)

func applyToList(list *[]string, c listCommand) (length int, err error) {
	switch {
	case c.Add != nil:
		*list = append(*list, c.Add.Name)
	case c.Clear != nil:
		*list = nil
	default:
		return 0, errors.New("the command is empty")
	}
	return len(*list), nil
}

// A value has one command type, so several kinds of command share a struct.
func ExampleOpen_severalKindsOfCommand() {
	ctx := context.Background()
	list, err := raftactor.Open(newSystem(), "list", raftactor.Options{}, applyToList)
	check(err)
	defer list.Close(ctx)
	fmt.Println(list.Propose(ctx, listCommand{Add: &addItem{"milk"}}))
	fmt.Println(list.Propose(ctx, listCommand{Clear: &clearList{}}))
	fmt.Println(list.Propose(ctx, listCommand{}))
	// Output:
	// 1 <nil>
	// 0 <nil>
	// 0 the command is empty
}
