// Package download reads the state of a running member, for the commands backup, show and log.
// [AwaitSources] finds the members that can serve their state, and [ReadSnapshot] reads one's
// snapshot. [WarnOfDoubts] reports if the group has several different states.
package download
