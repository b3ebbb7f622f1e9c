// Package dispatch routes a member's requests from the mailbox to the node, to the leader, or to
// the applier (the actor that runs the state machine).
//
// Each request gets exactly one reply, and the number of unanswered requests is bounded. The
// [Dispatcher] admits a request, and then executes it, forwards it to the leader, or holds it until
// either is possible. The raft actor calls the dispatcher in each turn, that is, each time it
// handles the messages that have gathered in its mailbox. A leader may collect the proposals of
// several turns, until their batch has reached a target size.
//
// # Where to start
//
//   - The path of a proposal: Dispatch in dispatcher.go, then intake.go, route.go and execute.go.
//   - Concurrent commands in one request: burst.go.
//   - Limits on requests: admission.go and package mailbox.
//   - The limit on uncommitted entries: /node/propose.go.
//   - Timeouts: ticks.go, pending.go, waiting.go.
//   - The size of a batch, and lingering (waiting for more callers): batcher.go, collect.go.
//   - Linearizable reads: reads.go. Local reads: localreads.go, /internal/value/localread.go.
//   - Requests that bypass the mailbox, such as GetStatus: inline.go.
//   - Requests that make the leader step down: handover.go.
//   - Roll calls, which check that a quorum remains without a given voter: rollcalls.go.
//   - A graceful stop: closing.go, /internal/member/close.go.
//
// # Waiting and retrying
//
// While a group has no leader, requests wait at the member (waiting.go). An application's actor
// that sends to the member has no other member to ask, so its request waits until the request times
// out. A client can ask a different member, so its request waits for only one election timeout.
//
// A leader may return a forwarded command without having appended it, and the member then sends the
// command again. But an actor's commands must keep their order. If a later command has overtaken
// the returned command, the member rejects the returned command instead. To make that rare, new
// commands wait for a few ticks after a leader change, while the former leader may still return
// earlier commands.
//
// # Order
//
// A client's commands can be reordered when a command is retried or takes a different route. So
// each ordered command names its predecessor, and the leader appends the command only after the
// predecessor (order.go). The log then keeps the order, and no queue or connection has to be
// trusted. After a rejection, the client resends its commands, starting with the oldest unanswered
// command (../client/order.go).
//
// The applier could make the same check. But that would need a new kind of entry, and each command
// that comes too early would cost a commit.
//
// # Known gaps
//
//   - The first command without a session that a follower forwards to a leader can get an unknown
//     outcome if the leader closes within the same round trip. A closing leader waits for its
//     followers only if it has already received a forwarded command without a session.
//   - A member that crashes and starts again without a quorum may not know that its last commands
//     are committed. It waits three election timeouts for a leader, and its local reads then miss
//     these commands.
package dispatch
