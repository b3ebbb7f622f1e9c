// Package commandtime chooses the timestamps of commands, and compares them with local events. The
// timestamp that a command would get now is called the command time.
//
// Commands carry the leader's time, and applications use it to expire leases. One leader with a
// wrong clock could expire all leases at once. The leader therefore uses its own clock only if the
// clocks of a majority confirm it (clock.go).
//
// A member that starts receives old and new entries alike, but a new subscriber wants only the
// commands that were proposed after it subscribed. Indices do not show when a command was proposed,
// and the member's wall clock can be set back. The member therefore learns the command time from
// the leader, and uses its monotonic clock to compute what the command time was when the
// subscription began (history.go).
package commandtime
