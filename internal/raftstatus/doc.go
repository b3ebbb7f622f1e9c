// Package raftstatus answers the common questions about the status of a member. [Brief] makes a
// request for a status cheaper.
package raftstatus
