// Package group looks after a member with any machine: it starts the member, brings it into its
// group, and administers the group through it. Package raftactor documents the methods for users.
package group
