// Package raftstatus answers the common questions about the status of a member. [FaultOf] and
// [Tally] are the rule for the voters that work. [Brief] makes a request for a status cheaper.
package raftstatus
