package keeper

import "example.com/raftactor/node"

// An Arrival is an envelope from another system, for a member that does not know its group id yet.
type Arrival struct {
	// From is the sender's address.
	From string
	// Message is the first message of the envelope, or nil.
	Message node.Message
	// IsEmpty reports that the member's log contains at most the first entry. Otherwise LogGroup is
	// the id in its newest configuration, which may be zero.
	IsEmpty  bool
	LogGroup node.GroupID
}

// An Admission is the decision about an [Arrival].
type Admission int

const (
	// Drop discards the envelope. The sender may yet turn out to belong to the member's group.
	Drop Admission = iota
	// Admit delivers the envelope.
	Admit
	// Reject discards the envelope, and reports the sender's group as a conflict.
	Reject
)
