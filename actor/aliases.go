package raft

import (
	"example.com/raftactor/node"
)

// These are aliases of types in package node.
type (
	// ID identifies a member in its group, from 1 up.
	ID = node.ID
	// Index is a position in the log, from 1 up.
	Index = node.Index
	// Term is the number of a leader's term, from 1 up.
	Term = node.Term
)

// Unlimited turns off a limit in [Limits], where the limit's comment allows it.
const Unlimited = node.Unlimited

// ErrFounding matches a [*FoundingError].
var ErrFounding = node.ErrFoundersMismatch

// FoundingError reports that [Config].Members differ from the founders in the member's storage. It
// is an alias of [node.FoundersMismatchError], with these fields:
//
//   - ID is the member.
//   - Bootstrap contains the founders in the Config.
//   - Stored contains the founders in the storage. It is empty if the member joined its group.
type FoundingError = node.FoundersMismatchError

// NeverLeads is the [Config].Priority of a voter that transfers the leadership away whenever it
// can.
const NeverLeads = node.NeverLeads
