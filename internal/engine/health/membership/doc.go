// Package membership finds out whether a member belongs to its group.
//
// The node changes the group's configuration. This package reports the cases in which a running
// member is not, or not yet, a part of that group, and keeps the member from serving an outdated
// state.
//
// # Where to start
//
//   - The group still waits for founders: founding.go.
//   - The group has removed this member: removal.go.
//   - The member's storage was lost or replaced: incarnation.go.
//   - A peer belongs to a different group, or sends invalid messages: conflicts.go.
//   - The end of streams and reads at a member that must not serve: exclusion.go.
package membership
