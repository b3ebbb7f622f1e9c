// Package diskspace keeps a group working when disks fill up.
//
// An entry that no majority can store blocks all later entries, and with them elections. A follower
// that is low on disk space therefore reports its free space to the leader, and drops entries that
// do not fit (follower.go). The leader accepts a command if the command fits on the leader's own
// disk and on the disks of a majority. The leader does not require space on all members, because
// one full follower must not stop a group.
//
// In names such as [node.DiskRoom], "room" means the disk space that is available for commands.
//
// Related code is in /node/fullfollowers.go, /persist/logroom.go and /persist/snapshotroom.go.
package diskspace
