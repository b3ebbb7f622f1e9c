package hooks

import (
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/hooks/block"
	"example.com/raftactor/node"
)

// Applied is a command with its whole result, which is never empty.
type Applied struct {
	Command machine.Command
	Result  []byte
}

// Size returns about the memory that a message with the command and its result needs.
func (a *Applied) Size() int { return 128 + len(a.Command.Data) + len(a.Result) }

// Results provides the commands of a state machine together with their results, which the log does
// not contain. It is safe for concurrent use.
type Results interface {
	// NewReader returns a reader that needs the commands after an index.
	NewReader(after node.Index) ResultReader
	// Extent does not wait for the disk.
	Extent() Extent
	// SetOutvoted reports whether a majority contradicts the member's state. Any of its results may
	// then be wrong, even if the state agrees again later, so the history drops them all, and keeps
	// no new ones meanwhile. It does not wait for the disk.
	SetOutvoted(bool)
	// Forget lets the test kit cause a gap: later readers lack the commands so far, unless the
	// program has set a size for the history.
	Forget()
}

// A ResultReader reads [Results] in order: the index after never falls. One goroutine at a time
// uses it, but Close may be called during Fetch.
type ResultReader interface {
	// Next stores the command that directly follows an index in a, if it is in memory. The caller
	// must not change its bytes.
	Next(after node.Index, a *Applied) Presence
	// Fetch reads from the disk after Next has returned NotInMemory, and returns zero if Next will
	// now succeed. Otherwise the history has a hole, which ends with the index missingThrough.
	Fetch(after node.Index) (missingThrough node.Index)
	// Close releases the commands that memory keeps for the reader.
	Close()
}

// A Presence is the outcome of [ResultReader.Next].
type Presence int

const (
	// Present means that the reader has returned a command.
	Present Presence = iota
	// NotYetApplied means that the state machine has applied no later command.
	NotYetApplied
	// NotInMemory means that the next command is on disk, or missing.
	NotInMemory
)

// An Extent describes a history. It is zero for an empty one.
type Extent struct {
	Bytes int64
	// First is the index of the oldest command, and Time its time in nanoseconds since 1970.
	First node.Index
	Time  int64
}

// An ArchiveStorage can keep its member's history in files.
type ArchiveStorage interface {
	// OpenArchive returns the member's archive, without the blocks after its snapshot, which the
	// replay of the log writes again. Earlier archives of the member stop writing. The archive
	// keeps ownBytes beside its share of the store's budget. If ownBytes is negative, OpenArchive
	// deletes the files, and returns nil.
	OpenArchive(ownBytes int64) Archive
}

// An Archive stores blocks in the order of their indices. It drops the oldest ones at its limit,
// and may lack others. One goroutine at a time calls Append, Cut and Clear. The other methods are
// safe for concurrent use.
type Archive interface {
	// Append seals and writes blocks, and returns how many of them it has written before a failure.
	// It does not keep their data.
	Append(blocks []*block.Block) (count int)
	// Cut makes the blocks so far durable, if the disk allows it, and ends their file. A snapshot
	// follows a Cut at its index, because OpenArchive removes only whole files.
	Cut()
	// Clear deletes all blocks, durably if the disk allows it.
	Clear()
	// Read returns the first undamaged block with a command after an index, or nil.
	Read(after node.Index) *block.Block
	// Extent does not wait for the disk.
	Extent() Extent
}
