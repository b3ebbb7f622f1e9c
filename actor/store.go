package raft

import (
	"example.com/raftactor/internal/engine/memory"
	"example.com/raftactor/node"
)

// ErrInUse is the error of a store for a member that is open already.
var ErrInUse = node.ErrInUse

// A Store has the storages of the members in one actor system. It outlives their actors, and is
// safe for concurrent use. [MemoryStore] is a store in memory, and package persist has a durable
// one.
//
// A wrapper of the library's stores keeps their further abilities with a method Unwrap() Store.
type Store interface {
	// Open returns the storage of a member, and creates it at the first call. It returns [ErrInUse]
	// if the member is open, or if its last writes are not complete. Open may wait for the disk.
	Open(group string, id ID) (node.Storage, error)
}

// MemoryStore is a [Store] in memory. It survives the actors that use it, but not the process. Use
// it if the loss of all members at once may lose the state.
type MemoryStore = memory.Store

// NewMemoryStore returns an empty store.
func NewMemoryStore() *MemoryStore { return memory.NewStore() }
