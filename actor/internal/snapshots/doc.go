// Package snapshots takes, sends and receives a member's snapshots, and serves its backups.
//
// The node decides when a snapshot is due, the applier (the actor that runs the state machine)
// writes the snapshot, and package transfer moves its chunks. The [Manager] connects these parts,
// answers the requests that wait for a snapshot, and reports failures. A failed snapshot never
// stops the member.
//
// The log normally retains some entries that a snapshot covers. They may include a command that
// this member has skipped because it makes the state machine fail. A new member could receive that
// command, and fail, too. A TakeSnapshot request therefore also compacts the log beyond each
// skipped command (taking.go). The request also replaces a compressed snapshot if Config.Compress
// has been turned off.
//
// A member is outvoted if its state differs from the state of a majority (see package divergence).
// An outvoted member sends no snapshots and serves no backups.
//
// # Where to start
//
//   - Taking a snapshot, and compacting the log: taking.go. The reply: confirmations.go.
//   - No snapshot after a replay that has changed results: withheld.go.
//   - The snapshot by which the indices jump after a recovery: jump.go.
//   - The problem SNAPSHOT_FAILED: failures.go, with its causes in stalls.go and damage.go.
//   - Finding a state that can have no snapshot, before one is due: trials.go.
//   - Sending and receiving: transfers.go.
//   - Backups: backup.go. Backups from a full disk: backupstream.go. Backups that fix a state
//     before they copy it: backupbegin.go. Leaving out the results of sessions: backupresults.go.
//
// # Known gaps
//
//   - The snapshots of many groups share a budget for the disk, but none for the CPU. While they
//     all encode their states at once, a command can wait for some hundred milliseconds.
//   - A trial that hangs is not reported. It ends the trials, and the next snapshot reports it.
//   - The status shows a new snapshot one sync before it is durable. A member that stops during
//     that sync publishes no SnapshotSaved for it.
//   - A backup cannot begin its snapshot while an ordinary request waits for the running one, or
//     while the store verifies that one. The messages of durable grains then wait, too.
//   - A backup of a new snapshot waits for that sync, so it times out at a member whose log hangs,
//     even if the member can still write snapshot files.
//   - The transfer of a snapshot resumes after a network outage, but starts over after a restart or
//     a leader change.
package snapshots
