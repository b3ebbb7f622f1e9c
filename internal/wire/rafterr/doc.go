// Package rafterr encodes the failure of a member for other processes, and extracts structured
// facts from the error of a request: a member's failure, or the reason of a rejection.
package rafterr
