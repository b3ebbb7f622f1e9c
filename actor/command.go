package raft

import (
	"example.com/raftactor/internal/engine/session"
	"example.com/raftactor/node"
)

// DecodeCommand returns the command in a log entry, for tools that read a store. ok is false if the
// entry contains no command.
func DecodeCommand(e node.Entry) (command []byte, ok bool) {
	c, err := session.Decode(e.Data)
	return c.Data, e.Kind == node.EntryCommand && err == nil && c.Kind != session.KindOpenSession
}
