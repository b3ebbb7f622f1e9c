package hooks

import (
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// Applied is a command with its whole result, which is never empty.
type Applied struct {
	Command machine.Command
	Result  []byte
}

// Results provides the latest commands of a state machine together with their results, which the
// log does not contain. It is safe for concurrent use.
type Results interface {
	// After returns some of the commands that directly follow index. The caller must not change them.
	// floor is the index up to which commands may no longer be available. If index is below floor,
	// After returns no commands.
	After(index node.Index) (next []Applied, floor node.Index)
}
