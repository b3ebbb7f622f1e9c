// Package client implements raft.Client, which documents its promises to users.
//
// Messages get lost and leaders change, so one request may need several attempts (request.go). The
// caller's goroutine admits the request (inflight.go), and usually makes the first attempt. One
// actor for each client, the worker, repeats attempts, chooses the member and runs the callbacks
// (worker.go).
//
// This package does not import the raft actor. A member in the same actor system gets an attempt as
// a [request.Request], and any other member gets a message of raftpb (remote.go).
//
// # Where to start
//
//   - Retries and failover: retry.go, patience.go, discovery.go, failover.go.
//   - The members that a client knows, and their grades: membertable.go.
//   - The return to a member in the client's own actor system: own.go.
//   - The causes that an error names: advice.go.
//   - Requests to a deleted group: deletion.go.
//   - The order of commands: order.go, sendqueue.go, callbacks.go, upgrade.go. The comment of
//     package driver explains the leader's part.
//   - Concurrent queries in one request: sharedqueries.go.
//   - Commands that cannot finish in time: pace.go, deadlines.go, timeouts.go.
//   - [Client.Applied]: applied.go; its choice of a member: choice.go; loops that share a
//     subscription: taps.go.
//   - What raftactortest may do to a request: kit.go.
//
// # Silent members
//
// A client cannot tell a slow commit from a lost message. When a reply is late, the client makes
// another attempt, but leaves the late attempt open at its member (patience.go). The first
// result of any attempt ends the request.
//
// A member that is cut off or hangs sends nothing to its subscribers, just as a quiet group does.
// The member cannot end all subscriptions whenever it is unwell, because some programs wait at that
// member for its return. A client's stream therefore asks for the status of its member, and the
// client decides whether to continue at another one (choice.go).
package client
