// Package status implements the commands of raftctl that report on running groups: status, events
// and "members list". Package verdict decides whether a group works. This package prints that
// verdict, and waits for the goal that the flags of status name (wait.go).
package status
