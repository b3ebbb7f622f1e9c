// Package compress converts the data of a snapshot between its plain and its compressed form.
//
// The compressed form begins with a magic number, so stores, transports and backups carry either
// form as opaque bytes. "Compressed data" in persist/FORMAT.md specifies it:
//
//	magic
//	one zstd frame for each block of 256 KiB; the last block has the rest
//	the length of each frame
//	the plain size
//
// A peer or a client that has not asked for compressed bytes gets plain bytes, and may resume at
// any offset after an outage. A single zstd stream could only be read from its start, so each block
// is compressed as a separate frame. That also bounds zstd's window, and the memory of readers and
// writers.
//
// Known gaps: a small file can expand several thousand times, and no limit applies. A reader that
// needs all plain bytes at once, such as a program's own Codec, takes that much memory before it
// can refuse them.
package compress
