// Package delivery sends messages to the application's actors ([Send]). Their mailboxes and
// middleware may block or panic, and must not hold up a member, so a separate goroutine calls them.
// [Find] and [IsLocal] know all addresses under which the actors of a system receive messages. A
// [Gate] protects members beside a remoting that the library cannot filter.
//
// # Messages through Proto.Actor's remoting
//
// Remoting puts all messages that wait for an address into one frame, and a frame above the
// receiver's limit breaks the stream. Messages to plain remoting therefore have to be paced, but
// remoting has no acknowledgements. The sender periodically adds a marker message, and waits until
// remoting encodes that marker: the earlier messages have left the queue by then (pace.go). A
// single message above the limit is rejected once a test has shown that the receiver does not
// accept it (oversize.go).
//
// An actor system can have several addresses. Proto.Actor's process registry knows only one, and
// remoting replaces that address when it starts. This package therefore decides whether a PID is
// local, and the registry does not (local.go).
//
// # Spawning
//
// With a meter provider, older versions of Proto.Actor register a callback for each actor and never
// remove it. Unless a global provider is set, the callback keeps the actor in memory forever. The
// actors of this module are therefore spawned without the meter provider ([Spawn]). Proto.Actor's
// default mailbox breaks at a message that arrives during the spawn, so a member's children, whose
// names recur, have the mailbox of [Unbounded].
//
// # Known gaps
//
//   - A message above the receiver's limit breaks the connection two or three times before it is
//     rejected, and twice more if the receiver has accepted that size before. A program that keeps
//     sending oversized messages breaks the connection again every minute.
//   - If a connection that has just carried its largest message above 4 MiB is lost for any reason,
//     the sender tests the receiver's limit. That delays further large messages, and the messages
//     after them, by about 3 s.
//   - If the connection is lost again during that test, messages of that size are rejected for a
//     minute, although the receiver accepts them.
//   - The pacing assumes that the receiver has not lowered gRPC's limit.
//   - If a receiver is frozen for over a minute, the messages that wait for it may exceed a frame.
package delivery
