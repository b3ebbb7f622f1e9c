// Package event declares the events that a member publishes on its actor system's EventStream.
// Handlers receive pointers to them.
//
// Programs need not import it: package raft ("example.com/raftactor/actor") declares an alias for
// each name.
package event
