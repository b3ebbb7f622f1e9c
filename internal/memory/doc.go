// Package memory provides a store and a transport within one process.
package memory

import "example.com/raftactor/node"

// memberKey identifies a member in its group.
type memberKey struct {
	group string
	id    node.ID
}
