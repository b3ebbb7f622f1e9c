// Package raftstatus answers the common questions about the status of a member. [FaultOf] is the
// single rule that decides whether a member works. A [Ranking] orders the members by their faults,
// and shows what the group would lack without one of them.
package raftstatus
