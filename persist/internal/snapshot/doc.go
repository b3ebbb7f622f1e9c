// Package snapshot keeps the snapshots of all members in a directory, one file each. FORMAT.md in
// package persist describes the files byte by byte. In short:
//
//	header   magic, version, length; store, salt, member, index, term, configuration; checksum
//	chunk 0  checksum, 64 KiB of state
//	chunk 1  checksum, 64 KiB of state
//	...
//	chunk n  checksum, the rest of the state
//	footer   magic, length of the state, number of chunks; checksum
//
// The checksums of the chunks and the footer include a random salt, and a chunk's checksum also
// includes its number. They therefore detect data from a different position or file as well as a
// flipped bit.
//
// A raft actor may compress a state, and this package stores the bytes that it receives. An older
// release would consider a compressed file intact and then fail to restore it, so a compressed file
// gets version 2.
//
// The snapshots of a store share budgets for their syncs and reads, so that the log does not wait
// for all of them (package iobudget).
//
// Reading and writing need the memory of about one chunk, whatever the length of the state. Damage
// is a [*format.DamageError], and damaged data is never returned.
package snapshot
