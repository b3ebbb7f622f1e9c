package raftactortest

import "math/bits"

const (
	// The stride between two inspections is at most one command for each bytesPerStride of the
	// state, and at most one for each commandsPerStride that have been applied.
	bytesPerStride, commandsPerStride = 2 << 10, 16
	// lastCommands is the number of commands at the end that some round inspects in any case. A
	// test often fills a state first, and then tries the interesting commands.
	lastCommands = 64
)

// inspections chooses the commands that a round of [Check] inspects, which means that it compares
// the states and tests snapshots around them.
//
// An inspection reads the whole state. If the state grows with the commands, inspecting each of
// them takes time in the square of their number. So the stride between inspections grows with the
// state. It is a power of two, and each round has a different offset. Therefore, some round
// inspects each command as long as the stride does not exceed the number of rounds.
type inspections struct {
	round uint64
	// All commands after the index from, up to the index to, are inspected.
	from, to uint64
	// The run updates stateBytes, the size of its last snapshot, and commandsLeft, which includes
	// the current command.
	stateBytes, commandsLeft int
}

// includes reports whether the command with an index is inspected.
func (i *inspections) includes(index uint64) bool {
	if i.from < index && index <= i.to {
		return true
	}
	limit := min(uint64(i.stateBytes/bytesPerStride), index/commandsPerStride)
	if i.commandsLeft <= lastCommands {
		limit = min(limit, rounds)
	}
	stride := uint64(1) << bits.Len64(limit/2)
	return (index+i.round)%stride == 0
}
