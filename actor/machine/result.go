package machine

import (
	"example.com/raftactor/node"
)

// Result is the result of a command, or the answer to a query.
type Result struct {
	// Index is the command's index in the log. For a query, it is the last index that the state
	// machine had applied. Pass it to QueryLocal as minIndex to read this state or a newer one.
	Index node.Index
	// Term is the command's term.
	Term node.Term
	// Data is the state machine's result. It may be shared, so do not change it.
	Data []byte
	// Detail contains further data of a raftactor.Value's result, such as the errors that an error
	// wraps. For other state machines, it is nil.
	Detail []byte
}
