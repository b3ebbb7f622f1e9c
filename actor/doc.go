// Package raft runs Raft consensus as actors: import it as
//
//	import raft "example.com/raftactor/actor"
//
// Spawn the members of a group in several actor systems, or all in one, each with its own machine.
// Propose commands to any of them. The machines of all members apply the same commands in the same
// order. The group continues as long as a majority of its members is running.
//
//	pid, err := raft.Spawn(system.Root, raft.Config{
//		Group:     "counter",
//		ID:        1,
//		Members:   []raft.Member{{ID: 1}, {ID: 2}, {ID: 3}},
//		Store:     store,     // raft.NewMemoryStore()
//		Transport: transport, // raft.NewMemoryTransport()
//	}, newMachine)
//
// A member is an actor. It receives these requests: [OpenSession], [Propose], [Query],
// [ChangeMembers], [TransferLeadership], [TakeSnapshot], [ReadSnapshot], [AwaitReady] and
// [GetStatus]. Each gets exactly one reply: the one in its documentation, or [Rejected]. The reply
// to [Subscribe] is a stream of [Applied], which ends with [Unsubscribe] or when the member stops.
// [GrantCredit] requests more of the stream, and has no reply.
//
// Goroutines use a [Client]. It proposes in a session, so that a command is applied once even if it
// is sent several times. [Client.Applied] iterates over the applied commands. For typed
// commands and a typed state, use package raftactor instead.
//
// # One member
//
//	requests, peers, ticks          +----------------------- storage, synced asynchronously
//	        |                       |
//	        v                       v
//	  +-----------+   events   +---------+
//	  |   raft    | ---------> |  node   |   the protocol, see package node
//	  |   actor   | <--------- +---------+
//	  +-----------+   actions
//	     |     |
//	     |     +--> transport: one envelope per peer and turn
//	     v
//	  +-----------+            +---------+
//	  |  applier  | ---------> | machine |   yours
//	  +-----------+            +---------+
//	     |     |
//	     |     +--> replies, answers
//	     v
//	  +---------------+
//	  | subscriptions | -----> subscribers, as far as their credit goes
//	  +---------------+
//
// The raft actor never waits for the disk, the network or the machine, except for a
// [CommandChecker]. Heartbeats and elections continue, however long the machine takes.
//
// A member is never restarted in place. After a panic in the machine's Apply or Restore, a broken
// invariant or a failure of the storage, it publishes [Failed] on the actor system's EventStream,
// rejects all requests, and stops. Spawn it again to restart it with its storage.
//
// # Monitoring
//
// [GetStatus] returns a member's view of the group, and [Health] its problems, for probes. Both
// need no turn of the member. Metrics use OpenTelemetry and the actor system's meter provider. Logs
// use hclog (see also [NewSlogHandler]). Neither a logger nor an event handler can block a member.
// See docs/operating/monitoring.md and docs/reference/metrics.md.
//
// # Design
//
// This package has only the API. The raft actor is in internal/engine/driver, and the client is in
// internal/engine/client. The comments of these packages give the reasons for the design.
package raft
