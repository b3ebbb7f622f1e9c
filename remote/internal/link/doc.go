// Package link connects actor systems: the members of groups with each other, and clients with raft
// actors. PROTOCOL.md in the parent directory specifies the wire format.
//
//	member ─> outbound ─> queue ─> conn ══════> conn ─> member     (control, entries, snapshots)
//	client ─> remoteActor ─> outbound ═══════> caller ─> raft actor
//	client <─ delivery <───────────── conn <══ caller <─ raft actor
//
// A [Transport] has a peer for each other system, and a peer has an outbound for each kind of
// connection. An outbound dials its connection, and drops its queued messages if dialing fails.
// Raft retransmits the messages that are still needed.
//
// # Connections and order
//
// Two systems may dial each other at the same time, and would then have to agree on one connection.
// Instead, each system sends only on connections that it has dialed, and never has to choose
// between two connections. Replies to clients are the exception.
//
// A commit notice, or the notice that a member has stopped, must not overtake the entries to which
// it refers. The messages of a group therefore stay in order on each connection, and have no
// priorities. Votes and heartbeats, which must not wait behind entries, have a connection of their
// own.
//
// Groups take turns on a connection, but turns do not help against bytes that are already buffered
// in a socket. A writer therefore keeps the backlog in its queue, and gives the socket only what
// TCP sends in the next milliseconds (pace.go). A large item travels in fragments, between which
// the other groups have their turns (fragment.go).
//
// A member that is alone on a connection writes its small frames on its own goroutine, because
// waking the writer costs more than the write (direct.go).
//
// Congestion control, and with it the length of the queues in routers, is left to TCP. Above TCP, a
// retransmission is indistinguishable from queueing delay: at 1% packet loss, a second window that
// reacted to delay cut a snapshot's throughput to an eighth of TCP's. The link uses its own window
// only for a backlog in a proxy, which TCP cannot see (window.go).
//
// # Encoding
//
// Generated code would need a conversion to and from the types of package node. Instead, one
// function describes the fields of a message for both encoding and decoding (coder.go). It replaces
// the generated code and the conversion, and entries are copied only once.
//
// # Permissions and names
//
// A maintainer may add a request and forget to classify it. An unclassified request needs a
// member's rights (request.go), so this mistake opens nothing to clients.
//
// A member appears under a new system name when its storage moves or its certificate changes. All
// members may move at once, and then no known system is left to vouch for another. A member
// therefore proves its new name with the group id, which only the members' storage contains
// (claim.go). The proof does not reveal the id, so a stranger at an old address learns nothing.
package link
