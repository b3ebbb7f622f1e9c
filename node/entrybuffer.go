package node

import (
	"slices"
	"sort"
)

// An EntryBuffer contains consecutive entries in memory. A [Log] keeps its last entries in it.
//
// The entries are stored in chunks, so appending moves no entries, and releasing frees whole
// chunks. Entries that [EntryBuffer.Slice] has returned are never overwritten. An EntryBuffer is
// not safe for concurrent use.
type EntryBuffer struct {
	// first is the index of the first entry, and next is the index that the next appended entry
	// gets.
	first, next Index
	// No chunk is empty. Release removes entries from the first chunk.
	chunks [][]Entry
	bytes  int
	// released is the size of the entries that were removed from the first chunk, but that its
	// backing array still keeps in memory.
	released int
}

// Release copies the first chunk once the released entries exceed half the size of the remaining
// entries. These constants bound that threshold.
const releasedBytesMin, releasedBytesMax = 16 << 10, 4 << 20

// Reset removes all entries. The next entry has index first.
func (b *EntryBuffer) Reset(first Index) { *b = EntryBuffer{first: first, next: first} }

// Clone returns a copy. Both share the entries, which are immutable.
func (b *EntryBuffer) Clone() EntryBuffer {
	c := *b
	c.chunks = slices.Clone(b.chunks)
	for i := range c.chunks {
		c.chunks[i] = slices.Clip(c.chunks[i]) // the next entry starts a new chunk
	}
	return c
}

// First returns the index of the first entry, or Next if there is none.
func (b *EntryBuffer) First() Index { return b.first }

// Next returns the index of the next entry to append.
func (b *EntryBuffer) Next() Index { return b.next }

// Bytes returns the size of the entries.
func (b *EntryBuffer) Bytes() int { return b.bytes }

// chunk returns the number of the chunk that contains entry i, which is often the last.
func (b *EntryBuffer) chunk(i Index) int {
	last := len(b.chunks) - 1
	if b.chunks[last][0].Index <= i {
		return last
	}
	return sort.Search(last, func(k int) bool { return b.chunks[k][0].Index > i }) - 1
}

// At returns entry i, which must exist.
func (b *EntryBuffer) At(i Index) *Entry {
	chunk := b.chunks[b.chunk(i)]
	return &chunk[i-chunk[0].Index]
}

// Slice returns entries from the range [lo, hi), which must exist. It stops at the end of a chunk,
// and before exceeding bytesMax, but always returns at least one entry.
func (b *EntryBuffer) Slice(lo, hi Index, bytesMax int) []Entry {
	chunk := b.chunks[b.chunk(lo)]
	chunk = chunk[lo-chunk[0].Index:]
	count, bytes := 1, chunk[0].bytes()
	for count < min(len(chunk), int(hi-lo)) {
		if bytes += chunk[count].bytes(); bytes > bytesMax {
			break
		}
		count++
	}
	return chunk[:count:count]
}

// Append appends entries, of which the first has index Next. A new chunk has room for an eighth of
// the entries, within limits, so that many small buffers need little memory.
func (b *EntryBuffer) Append(entries []Entry) {
	b.next += Index(len(entries))
	b.bytes += EntriesBytes(entries)
	for len(entries) > 0 {
		last := len(b.chunks) - 1
		if last < 0 || len(b.chunks[last]) == cap(b.chunks[last]) {
			held := int(b.next - b.first)
			room := min(max(held/8, len(entries), min(held, 64), 16), 1024)
			b.chunks = append(b.chunks, make([]Entry, 0, room))
			last++
		}
		count := min(len(entries), cap(b.chunks[last])-len(b.chunks[last]))
		b.chunks[last] = append(b.chunks[last], entries[:count]...)
		entries = entries[count:]
	}
}

// Truncate removes the entries from index from on, which is at least First.
func (b *EntryBuffer) Truncate(from Index) {
	for last := len(b.chunks) - 1; from < b.next; last-- {
		chunk := b.chunks[last]
		keep := max(from, chunk[0].Index) - chunk[0].Index
		b.next = chunk[0].Index + keep
		b.bytes -= EntriesBytes(chunk[keep:])
		b.chunks[last] = chunk[:keep:keep] // messages in flight may refer to the removed entries
		if keep == 0 {
			b.chunks = slices.Delete(b.chunks, last, last+1)
		}
	}
}

// Release removes the oldest entries, at most up to through, until the rest has at most bytesMax
// bytes.
func (b *EntryBuffer) Release(through Index, bytesMax int) {
	for b.first <= through && b.bytes > bytesMax {
		size := b.chunks[0][0].bytes()
		b.bytes -= size
		b.released += size
		b.first++
		if b.chunks[0] = b.chunks[0][1:]; len(b.chunks[0]) == 0 {
			b.chunks, b.released = slices.Delete(b.chunks, 0, 1), 0
		}
	}
	if b.released > min(max(b.bytes/2, releasedBytesMin), releasedBytesMax) {
		b.chunks[0], b.released = slices.Clone(b.chunks[0]), 0
	}
}
