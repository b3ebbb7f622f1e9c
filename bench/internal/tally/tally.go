package tally

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// CommandBytesMin is how long a command must be to carry its number.
const CommandBytesMin = 16

// Number writes into a command who proposes it, and its place among those of
// that proposer, the first being 1.
func Number(command []byte, proposer, place uint64) {
	binary.LittleEndian.PutUint64(command, proposer)
	binary.LittleEndian.PutUint64(command[8:], place)
}

// NumberOf returns what number has written.
func NumberOf(command []byte) (proposer, place uint64) {
	return binary.LittleEndian.Uint64(command), binary.LittleEndian.Uint64(command[8:])
}

// A Tally is the state machine of all contenders: it counts commands, and
// notes those that come out of their proposer's order. Two replicas that have
// applied the same commands in the same order have equal tallies.
type Tally struct {
	// Applied is the number of commands applied.
	Applied uint64
	// Sum depends on each command's number and on the order of all.
	Sum uint64
	// Last has the place of the newest command of each proposer.
	Last []uint64
	// Fault is the first command that was not the next of its proposer.
	Fault string
}

// Apply counts a command.
func (t *Tally) Apply(command []byte) {
	if len(command) < CommandBytesMin {
		t.Fail(fmt.Sprintf("a command of %d bytes", len(command)))
		return
	}
	t.Count(NumberOf(command))
}

// Count counts the command with this number.
func (t *Tally) Count(proposer, place uint64) {
	t.Applied++
	t.Sum = (t.Sum ^ proposer<<32 ^ place) * 0x9e3779b97f4a7c15
	for uint64(len(t.Last)) <= proposer {
		t.Last = append(t.Last, 0)
	}
	if place != t.Last[proposer]+1 {
		t.Fail(fmt.Sprintf("command %d of proposer %d was applied after its command %d", place,
			proposer, t.Last[proposer]))
	}
	t.Last[proposer] = place
}

// Fail records a fault, unless the tally has an earlier one.
func (t *Tally) Fail(what string) {
	if t.Fault == "" {
		t.Fault = what
	}
}

// Clone returns a copy that later commands do not change.
func (t *Tally) Clone() Tally {
	c := *t
	c.Last = append([]uint64(nil), t.Last...)
	return c
}

// ErrLost matches the error of a contender that has lost, reordered or
// invented commands.
var ErrLost = errors.New("the replicas lack acknowledged commands")
