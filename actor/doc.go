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
// See docs/operations.md and docs/metrics.md.
//
// # Design
//
// The remaining sections are for maintainers, and give the reasons for the raft actor's design. The
// packages below internal/ explain their own parts: the applier, sessions, subscriptions and ticks.
//
// # Turns and timers
//
// A sync and a message to each peer cost too much to spend them on a single proposal. The raft
// actor therefore handles all messages that have arrived in one turn (turn.go). Under load, one
// sync and one message per peer serve many proposals. While its disk writes a batch, a leader also
// keeps the proposals of several turns for the next one (collect.go).
//
// Each actor system has its own timer (systemtimer.go). A timer for the whole process would cross
// the bubbles of testing/synctest, in which tests run actor systems in fake time.
//
// # Waiting and retrying
//
// While a group has no leader, requests wait at the member (waiting.go). An actor has no other
// member to ask, so its request waits until its own timeout. A [Client] can ask another member, so
// its request waits for only one election timeout.
//
// A leader may return a forwarded command without having appended it, and the member then sends the
// command again. But an actor's commands must keep their order. If a later command has overtaken
// the returned one, the member rejects the returned command instead.
//
// A client cannot tell a slow commit from a lost message. When a reply is late, the client makes
// another attempt, but leaves the late attempt open at its member (client_patience.go). The first
// result of any attempt ends the request.
//
// A member that is cut off or hangs sends nothing to its subscribers, just as a quiet group does.
// The member cannot end all subscriptions whenever it is unwell, because some programs wait at that
// member for its return. A client's stream therefore asks for the status of its member, and the
// client decides whether to continue at another one (client_choice.go).
//
// # Order
//
// A client's commands can pass each other whenever one is sent again, or takes another way. So each
// ordered command names its predecessor, and the leader appends it only after that one
// (commandstreams.go). The log then keeps the order, and no queue or connection has to be trusted.
// After a rejection, the client sends the commands again from the oldest one (client_order.go).
//
// The applier could make the same check. But that would need a new kind of entry, which no member
// of an older release could read, and each command that comes too early would cost a commit.
//
// # Fitness to lead
//
// Whether a member is fit to lead depends on measured times, which the deterministic node must not
// read. The raft actor judges the fitness (fitness.go), and the node only compares it with that of
// the other members. Since no higher layer takes part, a member from [Spawn] behaves like one from
// raftactor.Open.
//
// A member whose fault comes and goes looks healthy in between, and each try as the leader would
// cost two elections. Stalls, freezes and outages therefore put it on probation (probation.go).
//
// A member whose state a majority contradicts is unfit, too. It keeps its vote, because its log is
// right, but lets its state reach no client and no other member (outvoted.go).
//
// A disk that is only slow needs no rule. The machine gets an entry as soon as a majority has
// stored it, whether or not this member has. After a crash, the member gets the entry again from
// its leader. That would leave a durable machine ahead of its log, so such a machine waits for the
// member's disk. A snapshot also enters the log only after its entries (snapshots.go).
//
// # Readiness and time
//
// A member is ready when its machine has reached the leader's commit index. Heartbeats do not show
// that index, because they carry none beyond the follower's log. The member learns it by a
// linearizable read (catchup.go), which leaders of older releases answer, too.
//
// Commands carry the leader's time, and programs end leases by it. One leader with a wrong clock
// would end all leases at once. The leader's clock therefore counts only as far as the clocks of a
// majority confirm it (commandtime.go).
//
// A member that starts receives old and new entries alike, but a new subscriber wants only the
// commands that were proposed after it subscribed. Indices do not show when a command was proposed,
// and the member's wall clock can be set back. The member therefore learns the time of commands
// from the leader, and counts back on its monotonic clock to the moment of the subscription
// (history.go).
//
// # Full disks
//
// An entry that no majority can store blocks all later entries, and with them elections. A follower
// with little room therefore reports its room to the leader, and drops entries that do not fit
// (diskroom.go). The leader accepts a command if its own disk and those of a majority have room. It
// does not require room on all members, because one full follower must not stop a group.
//
// # Snapshots
//
// A durable machine must never be ahead of the log, even after a crash. The machine therefore
// restores a received snapshot only after the sync that records the snapshot in the log (feed.go).
//
// The log normally retains some entries that a snapshot covers. An empty member could get a skipped
// command from these entries, and fail at it. A snapshot that was requested with [TakeSnapshot]
// therefore also compacts the log beyond each skipped command (snapshots.go).
package raft
