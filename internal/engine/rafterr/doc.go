// Package rafterr describes the failures of members for other processes, and finds the facts in
// the errors of requests: a member's failure, or the reason of a rejection.
package rafterr
