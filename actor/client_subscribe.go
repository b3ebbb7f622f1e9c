package raft

import (
	"github.com/asynkron/protoactor-go/actor"
)

// Subscribe is [Client.Applied] for actors. It returns at once. The actor gets one
// [SubscriptionStarted], and then an [Applied] for each command from m.FromIndex on, once, in order
// and without a gap. The client grants the credit, repeats lost messages and fails over, so the
// actor sees one subscription, whichever members serve it. The actor owns each message and its
// bytes.
//
// With FromIndex 0, the subscription begins at some moment between the call and
// SubscriptionStarted. To get your own commands, propose them after that message. Just after a
// member's start, older commands can arrive, as [Subscribe] explains.
//
// m.WithResults asks for the results. Credit and CreditBytes have no effect: the messages wait
// outside the mailbox, up to 1,024 commands or about 4 MiB. Subscriber must be nil or the actor.
//
// If the subscription cannot continue, the last message is a [SubscriptionEnded], whose Detail has
// the cause. Its reason is one of these:
//
//   - SNAPSHOT: no available member has the next command. ResumeIndex is the oldest available
//     index, or zero if the group was restored or recovered. Read the state with a query, and
//     subscribe after the index of the answer.
//   - TOO_LARGE: the next command is too large for the connection.
//   - STOPPED: subscribing again does not help. For example, the client was closed, the group was
//     deleted, or a member has denied the request. While members are merely down, the client waits.
//
// An actor has one subscription for each client, so a second call replaces the first. No further
// message of a subscription arrives after that, after the actor has called stop, or after it has
// stopped or restarted. So subscribe whenever the actor gets Started.
func (c *Client) Subscribe(ctx actor.Context, m *Subscribe) (stop func()) {
	return c.internal().Subscribe(ctx, m)
}
