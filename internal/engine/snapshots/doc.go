// Package snapshots takes, sends and receives a member's snapshots, and serves its backups.
//
// The node decides when a snapshot is due, the applier writes it, and package transfer moves its
// chunks. The [Manager] connects them, answers the requests that wait for a snapshot, and reports
// failures. A failed snapshot never stops the member.
//
// The log normally retains some entries that a snapshot covers. An empty member could get a skipped
// command from these entries, and fail at it. A snapshot that was requested with TakeSnapshot
// therefore also compacts the log beyond each skipped command (taking.go). Such a request also
// replaces a compressed snapshot if the member has lost Config.Compress (compressed.go).
//
// # Where to start
//
//   - Taking a snapshot, and compacting the log: taking.go.
//   - The problem SNAPSHOT_FAILED: failures.go, with its causes in stalls.go and damage.go.
//   - Sending and receiving: transfers.go.
//   - Backups: backup.go; from a full disk: backupstream.go.
package snapshots
