// Package member looks after a member with any machine in this process: it starts the member,
// brings it into its group, and ends it. It also has what the members of an actor system do
// together: they answer requests to the process, and spread their leaderships. Package raftactor
// documents the methods for users.
package member
