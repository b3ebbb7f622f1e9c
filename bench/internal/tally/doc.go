// Package tally is the state machine that all contenders replicate, and the forms of its commands.
//
// Each command carries its proposer and its place among that proposer's commands. A [Tally] counts
// them, so that the check after a load finds a command that was lost, repeated or reordered.
package tally
