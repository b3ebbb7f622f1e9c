// Package diskspace keeps a group working when disks fill up.
//
// An entry that no majority can store blocks all later entries, and with them elections. A follower
// with little room therefore reports its room to the leader, and drops entries that do not fit
// (follower.go). The leader accepts a command if its own disk and those of a majority have room. It
// does not require room on all members, because one full follower must not stop a group.
//
// # Where to start
//
//   - Whether the leader accepts a command: leader.go; while its own disk is full: successor.go.
//   - What a follower with a full disk drops and reports: follower.go.
//   - DISK_FULL at members whose own disks have room: groupfull.go.
//   - The other parts: /node/fullfollowers.go, /persist/logroom.go, /persist/snapshotroom.go.
package diskspace
