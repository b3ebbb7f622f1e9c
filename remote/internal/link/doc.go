// Package link connects actor systems: the members of groups with each other, and clients with raft
// actors. PROTOCOL.md in the package above describes the bytes.
//
//	member ─> outbound ─> queue ─> conn ══════> conn ─> member     (control, entries, snapshots)
//	client ─> remoteActor ─> outbound ═══════> caller ─> raft actor
//	client <─ async <──────────────── conn <══ caller <─ raft actor
//
// A [Transport] has a peer for each other system, and a peer has an outbound for each kind of
// connection. An outbound dials, and drops what waits when that fails: the protocol repeats what is
// still needed.
//
// # Connections and order
//
// Two systems may dial each other at the same time, and would then have to agree on one connection.
// Instead, each system sends only on connections that it has dialed, and never has a choice between
// two. Replies to clients are the exception.
//
// A commit notice or a goodbye must not overtake the entries to which it refers. The messages of a
// group therefore keep one order on each connection, and have no priorities. Votes and heartbeats,
// which must not wait behind entries, have a connection of their own.
//
// Groups take turns on a connection, but turns do not help against bytes that already wait in a
// socket. A writer therefore keeps the backlog in its queue, and gives the socket only what TCP
// sends in the next milliseconds (pace.go). A large item travels in fragments, between which the
// other groups have their turns (fragment.go).
//
// A member that is alone on a connection writes its small frames on its own goroutine, because
// waking the writer costs more than the write (direct.go).
//
// TCP alone controls congestion, and so the queues in routers. Above TCP, a retransmission looks
// like a queue: with 1 % loss, a second window that reacted to delay left a snapshot an eighth of
// TCP's rate. Only a backlog that TCP cannot see, in a proxy, leads to such a window (window.go).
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
// therefore proves its new name with the group id, which only the members' storage has (claim.go).
// The proof does not reveal the id, so a stranger at an old address learns nothing.
package link
