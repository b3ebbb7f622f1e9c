package request

import (
	"time"

	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

const (
	// CreditDefault is the number of commands that may wait for a subscriber whose Subscribe sets
	// no credit.
	CreditDefault = 1024
	// ProbeInterval is the time between two probes of the subscribers in other systems.
	ProbeInterval = time.Minute
)

// EndOf returns the last message of a subscription.
func EndOf(reason raftpb.SubscriptionEnded_Reason, resume node.Index) *raftpb.SubscriptionEnded {
	return &raftpb.SubscriptionEnded{Reason: reason, ResumeIndex: uint64(resume)}
}
