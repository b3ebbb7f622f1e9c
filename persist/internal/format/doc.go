// Package format encodes and decodes the write-ahead log: the headers of segments and batches, and
// records. FORMAT.md in package persist describes it. Numbers are little-endian, and checksums are
// CRC-32C.
//
// Data may come from a damaged disk: a decoder returns an error for invalid data, never panics, and
// allocates no more than the length of its input.
//
// An older release cannot open a store that contains an unknown kind of record, so a new kind would
// prevent a rollback. A member's memo is therefore stored in a record of [KindFounders], and the
// real founders follow in the same batch (memo.go). An older release uses only the last of these
// records.
package format
