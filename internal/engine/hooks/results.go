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
	// After returns some of the commands that directly follow an index. The caller must not change
	// them. Commands up to floor may be missing, so it returns none if index is below floor.
	After(index node.Index) (next []Applied, floor node.Index)
}
