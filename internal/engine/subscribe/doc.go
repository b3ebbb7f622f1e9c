// Package subscribe sends applied commands to subscribers, as far as their credit goes. The [Hub]
// asks the member for the log with a [LogRequest], and gets a [LogChunk].
//
// A queue of commands for each subscriber would either grow without a limit or hold up the machine.
// Subscribers get their commands from the log instead, so a slow subscriber costs the machine
// nothing.
//
// The log has no results. A subscription with results therefore reads those that the machine keeps,
// and a chunk only shows it how far the machine has come (results.go).
//
// A member that has just started applies old commands again, which a subscription "from now on" has
// to pass (start.go).
package subscribe
