// Package manage implements the commands of raftctl that list or change running groups: members,
// groups, transfer and snapshot, and the command process for all groups of one process.
//
// Before a process stops, "process drain" checks whether each group can do without it. See
// stopcheck.go, /actor/checkstop.proto and /node/change_remainder.go.
package manage
