// Package core contains the state that all parts of a raft actor share: the configuration, the
// node, the storage, the clock, the logger and the reported problems.
//
// The loop in package raft owns one [Member], and sets its fields. Each subject, such as disk space
// or snapshots, reads that Member, and keeps all other state to itself. A field belongs in Member
// only if several packages need it.
package core
