// Package raftstatus answers the common questions about the status of a member. [FaultOf] is the
// one rule for the members that work. A [Roll] ranks them by it, and says what their group is
// without one. [Brief] makes a request for a status cheaper.
package raftstatus
