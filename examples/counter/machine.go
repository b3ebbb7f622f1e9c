package main

import (
	"bytes"
	"fmt"
	"io"
	"strconv"

	raft "example.com/raftactor/actor"
)

// A counter is the replicated state machine. Each member has one, and all of them get the same
// commands in the same order. Commands, answers and snapshots are decimal numbers.
type counter struct{ value int }

// Apply adds the number in a command. An error would stop all members, so a command that is no
// number only gets a result.
func (c *counter) Apply(command raft.Command) ([]byte, error) {
	increment, err := strconv.Atoi(string(bytes.TrimSpace(command.Data)))
	if err != nil {
		return []byte("not a number"), nil
	}
	c.value += increment
	return c.Query(nil)
}

func (c *counter) Query([]byte) ([]byte, error) {
	return []byte(strconv.Itoa(c.value)), nil
}

func (c *counter) Snapshot() (raft.View, error) {
	return raft.BytesView(strconv.Itoa(c.value)), nil
}

func (c *counter) Restore(snapshot io.Reader) error {
	_, err := fmt.Fscan(snapshot, &c.value)
	return err
}
