// Package commandtime decides which time a command gets, and relates that time to local events.
//
// Commands carry the leader's time, and programs end leases by it. One leader with a wrong clock
// would end all leases at once. The leader's clock therefore counts only as far as the clocks of a
// majority confirm it (clock.go).
//
// A member that starts receives old and new entries alike, but a new subscriber wants only the
// commands that were proposed after it subscribed. Indices do not show when a command was proposed,
// and the member's wall clock can be set back. The member therefore learns the time of commands
// from the leader, and counts back on its monotonic clock to the moment of the subscription
// (history.go).
package commandtime
