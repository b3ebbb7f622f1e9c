package raftactor_test

import (
	"context"
	"fmt"
	"io"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// A counter is a state machine that counts its commands.
type counter struct{ n int }

func (c *counter) Apply(raft.Command) ([]byte, error) {
	c.n++
	return c.Query(nil)
}

func (c *counter) Query([]byte) ([]byte, error) { return fmt.Append(nil, c.n), nil }

func (c *counter) Snapshot() (raft.View, error) { return raft.BytesView(fmt.Sprint(c.n)), nil }

func (c *counter) Restore(snapshot io.Reader) error {
	_, err := fmt.Fscan(snapshot, &c.n)
	return err
}

func ExampleOpenMachine() {
	ctx, system, options := context.Background(), newSystem(), raftactor.Options{}
	newMachine := func() raft.Machine { return &counter{} }
	member, err := raftactor.OpenMachine(system, "counter", options, newMachine)
	check(err)
	defer member.Close(ctx)
	result, err := member.Client().Propose(ctx, []byte("hello"))
	check(err)

	answer, err := member.Client().QueryLocal(ctx, nil, result.Index) // sees the command
	fmt.Println(string(result.Data), string(answer.Data), err)
	// Output: 1 1 <nil>
}
