// Package dispatch takes a member's requests from the mailbox to the node, the leader or the applier.
//
// Each request gets exactly one reply, and the number of open requests is bounded. The [Dispatcher]
// admits a request, and then executes it, forwards it to the leader, or holds it until either is
// possible. A leader also keeps the proposals of several turns for one batch, until that batch has
// its target size.
//
// # Where to start
//
//   - The path of a proposal: Dispatch in dispatcher.go, then intake.go, route.go and execute.go.
//   - Limits: admission.go and package mailbox; on uncommitted entries: /node/propose.go.
//   - Timeouts: ticks.go, pending.go, waiting.go.
//   - The size of a batch: batcher.go, collect.go.
//   - Linearizable reads: reads.go. Local reads: localreads.go, /internal/value/localread.go.
//   - Requests that need no turn, such as GetStatus: inline.go.
//   - Requests that end a leadership: handover.go; that take a vote away: rollcalls.go.
//   - A graceful stop: closing.go, /internal/member/close.go.
//
// # Waiting and retrying
//
// While a group has no leader, requests wait at the member (waiting.go). An actor has no other
// member to ask, so its request waits until its own timeout. A client can ask another member, so
// its request waits for only one election timeout.
//
// A leader may return a forwarded command without having appended it, and the member then sends the
// command again. But an actor's commands must keep their order. If a later command has overtaken
// the returned one, the member rejects the returned command instead. So after a change of the
// leader, new commands wait a moment for those that the former leader may still return.
//
// # Order
//
// A client's commands can pass each other whenever one is sent again, or takes another way. So each
// ordered command names its predecessor, and the leader appends it only after that one
// (order.go). The log then keeps the order, and no queue or connection has to be trusted.
// After a rejection, the client sends the commands again from the oldest one (../client/order.go).
//
// The applier could make the same check. But that would need a new kind of entry, which no member
// of an older release could read, and each command that comes too early would cost a commit.
//
// # Known gaps
//
//   - The first plain command that a follower forwards to a leader can get an unknown outcome if
//     that leader closes within the same round trip, because only a leader that has had such
//     commands waits for its followers.
//   - A member that crashes and starts again without a quorum may not know that its last commands
//     are committed. It waits three election timeouts for a leader, and its local reads then miss
//     these commands.
package dispatch
