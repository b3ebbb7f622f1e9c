// Package subscribe sends applied commands to subscribers, with flow control: each subscriber
// grants credit for a number of commands. The [Hub] asks the member for the log with a
// [LogRequest], and gets a [LogChunk].
//
// A queue of commands for each subscriber would either grow without a limit or hold up the state
// machine. Subscribers get their commands from the log instead, so a slow subscriber costs the
// state machine nothing.
//
// The log contains no results. A subscription with results therefore reads the history that the
// state machine keeps, and uses a chunk only to learn how far the state machine has come, and
// whether a hole in that history hides a command (results.go).
//
// The hub renews the credit of a subscriber that names none (renewal.go).
//
// A member that has just started applies old commands again, which a subscription "from now on" has
// to skip (start.go).
//
// # Known gaps
//
//   - A plain subscription may get the group ID zero, which means unknown. This happens in its
//     SubscriptionStarted if it starts from an index at a new group, and in the old commands at a
//     new member.
//   - A plain Subscribe from now on can deliver older commands at a founder's first start, and at a
//     member that has not caught up three election timeouts after its start.
//   - A snapshot of release 0.6 or earlier may end with an entry that is no command. After a
//     restart, a subscriber that has the last command can then get ErrCompacted.
//   - A router that names no credit is paced by the routee that answers the Touch first. Commands
//     can pile up at a slower routee.
//   - Since 2025, Proto.Actor's remoting drops a Watch of an actor that does not exist. A
//     subscriber there that stops before the hub has watched it counts towards SubscribersMax until
//     its process is lost.
package subscribe
