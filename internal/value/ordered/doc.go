// Package ordered implements raftactor.Map: a copy-on-write tree that knows which readers depend on
// which of its keys.
//
// A [Tree] has no lock. Its owner allows one writer or several readers, and describes the current
// use in an [Access] that all trees of a state share.
package ordered
