// Package raftcluster runs Proto.Cluster on a raft group, without Consul, etcd or Kubernetes:
//
//	provider, err := raftcluster.New(raftcluster.Options{Raft: options})
//	config := cluster.Configure("shop", nil, nil, remote.Configure(host, port),
//		cluster.WithKinds(carts), provider.Configure)
//	c := cluster.New(system, config)
//	c.StartMember()
//
// It promises that no message starts in a copy of a grain whose lease has ended. A message that has
// started may be paused for any time. So each activation has a [Token], and a [Fence] beside the
// grain's data rejects the writes of a predecessor.
//
// # The protocol
//
// Each kind has 1,024 shards. The group's state lists the processes with their leases, and for each
// shard the lease that owns it. Callers follow the state, and send each request to the owner, which
// activates the grain if necessary.
//
//  1. A process renews its lease by a linearizable read. If the lease is neither suspected nor
//     ended, it lasts for its duration from the start of the read, on the monotonic clock.
//  2. The leader proposes a suspicion of a process that it cannot reach. A process that sees one
//     of itself proposes to clear it, and reads again.
//  3. The leader proposes the end of a lease when it has seen one suspicion for the lease's
//     duration. The command has no effect if that suspicion was cleared.
//  4. A shard changes its owner only when the lease ends in the log, or when the owner releases it.
//     The owner starts no message in a shard after it has proposed the release, and none at all
//     after it has proposed the end of its own lease.
//
// A read that renews a lease has not seen the suspicion, so it began before the suspicion was
// committed. The leader's wait begins after that commit. So the holder's time is over before the
// leader's, whichever member leads, and however late messages are. This needs clocks of the same
// rate, within 1 %, but not of the same time. A wrong suspicion costs two commands, and no grain.
//
// Leases hold within one founding of the group. The processes keep to one founding by asking at
// their contacts, as lookout.go describes, which needs a network between them.
//
// Tokens need no clock at all. Each command that gives a shard an owner has a higher epoch, and a
// token is that epoch and the number of the activation in the shard. An epoch is also at least the
// leader's time in milliseconds, so that tokens still grow after the group has lost commands.
//
// # Design
//
// A table of leases in the leader's memory would be lost at each election. No leader keeps such a
// table: a process renews its lease by a read, and a lease ends only after a committed suspicion.
// An election therefore costs no lease.
//
// A request goes to the owner of the grain's shard, and not to a cached PID. The first call to a
// grain thus needs no lookup, and the owner knows which requests have not run (request.go,
// gate.go).
//
// A raft group contacts only its own members, so it does not notice a second founding of the
// cluster. Each process therefore watches for another founding at its contacts (lookout.go). This
// watch leaves the group's commands unchanged, because members of older releases must get the same
// state from them.
package raftcluster

// # Where to start
//
// A path that begins with a slash starts at the root of the repository.
//
//   - Durable grains: durable*.go, internal/durable.
//   - Which processes have the partitions of durable grains: internal/copies.
//   - Leases of Proto.Cluster: holder.go, steward.go, command.go.
//   - Shards: placement.go, host.go.
//   - When shards move, and which requests still run: host_moves.go, move.go, gate.go.
//   - Which founding a process follows: lookout.go, survey.go, outlook.go, membership.go.
//   - The members of a cluster's group: members.go, close.go.
//   - Requests to grains: request.go, host.go, gate.go.
//   - When a process with copies is ready, or may stop: internal/copies/newcomer.go,
//     internal/copies/leave.go, members.go.
//   - The reminders of durable grains: internal/durable/reminders.go.
//   - Which reminder runs next: internal/durable/queue.go, internal/durable/lanes.go.
//   - The memory of reminders: internal/durable/memory.go.
//   - The list of reminders: internal/durable/list.go.
//   - Durable grains that cannot start: internal/durable/starts.go.
//   - Durable grains that end their process: internal/durable/crashes.go.
//   - Overloaded durable grains: internal/durable/overload.go.
//   - The deployment of the first durable kind: durable_rollout.go.
//   - What "raftctl grains" sees: internal/durable/inspect.go.
//   - What "raftctl grains" changes: internal/durable/mend.go.
//   - The turns of durable grains before a handover: internal/durable/yield.go,
//     internal/durable/own.go, /internal/engine/driver/yielding.go.
//   - Calls and turns that the test kit fails: kit.go, internal/durable/kit.go.
