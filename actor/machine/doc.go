// Package machine declares what a replicated state machine implements. Start at [Machine].
//
// Programs need not import it: package raft ("example.com/raftactor/actor") has each name, too.
package machine
