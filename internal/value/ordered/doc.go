// Package ordered implements raftactor.Map: a copy-on-write tree that knows which readers depend on
// which of its keys.
//
// A [Tree] has no lock. Its owner allows one writer or several readers, and describes the current
// use in an [Access] that all trees of a state share.
//
// A key cannot be a UUID. With an array in the constraint, keys lose the operator <, so each
// comparison has to look up the kind of its keys. In a trial, that slowed the writes to a tree with
// 200 watched keys by a quarter for integers, and by a tenth for strings.
package ordered
