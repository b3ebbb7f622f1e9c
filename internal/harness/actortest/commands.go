package actortest

import (
	"context"
	"slices"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// ExpectCommands wants a member's machine to have applied exactly these commands.
func (f *Fixture) ExpectCommands(id node.ID, want ...string) {
	f.Helper()
	f.Pass(5)
	if got := f.CommandsOf(id); !slices.Equal(got, want) {
		f.Errorf("got the commands %q, want %q", got, want)
	}
}

// A Promise is an asynchronous proposal and its result.
type Promise struct {
	Ended  int
	Result machine.Result
	Err    error
}

// A Proposer is a client.
type Proposer interface {
	ProposeAsync(ctx context.Context, command []byte, done func(machine.Result, error)) error
}

// Proposes proposes a command of that text.
func (f *Fixture) Proposes(ctx context.Context, c Proposer, command string) *Promise {
	f.Helper()
	a := &Promise{}
	err := c.ProposeAsync(ctx, []byte(command), func(r machine.Result, err error) {
		a.Ended++
		a.Result, a.Err = r, err
	})
	if err != nil {
		f.Fatalf("proposing %q: %v", command, err)
	}
	return a
}

// End waits for the end of a proposal.
func (f *Fixture) End(a *Promise) *Promise {
	f.Helper()
	f.Until("the end of a proposal", func() bool { return a.Ended > 0 })
	f.Pass(50) // does it end again?
	if a.Ended != 1 {
		f.Fatalf("a proposal has ended %d times", a.Ended)
	}
	return a
}

// CommandsOf are the commands that a member has applied.
func (f *Fixture) CommandsOf(id node.ID) (commands []string) {
	for _, c := range f.Machines[id].All() {
		commands = append(commands, string(c.Data))
	}
	return commands
}
