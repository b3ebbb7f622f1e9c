// Package group is a group as a process sees it from outside, through the raft actors of its
// members: status, leader, changes, backup and deletion, and requests to the members' processes. It
// has no store and no raft actor. Package raftactor documents the methods for users.
package group
