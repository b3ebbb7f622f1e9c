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

// Results are the latest commands of a machine with their results, which the log does not have.
// They are safe for concurrent use.
type Results interface {
	// After returns some of the commands that directly follow an index. The caller must not change
	// them. Commands up to floor may be missing, so there are none for an index below it.
	After(index node.Index) (next []Applied, floor node.Index)
}
