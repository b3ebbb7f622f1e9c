// Package machine declares what a replicated state machine implements. Start at [Machine].
//
// Programs need not import it: package raft ("example.com/raftactor/actor") declares an alias for
// each name.
package machine
