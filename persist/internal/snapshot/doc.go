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
// The checksums of chunks and footer include a random salt, and those of chunks their number. So
// data from another place or another file is detected as well as a flipped bit.
//
// The engine compresses a state, and this package stores it as it comes. An older program would
// take such a file for intact and then fail to restore it, so the file gets version 2.
//
// The snapshots of a store share budgets for their syncs and reads, so that the log does not wait
// for all of them (package iobudget).
//
// Reading and writing need the memory of about one chunk, whatever the length of the state. Damage
// is a [*format.DamageError], and damaged data is never returned.
package snapshot
