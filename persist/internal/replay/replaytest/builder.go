package replaytest

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

// Running is the boot id that built segments get by default. Restarted is the boot id of the host
// after a power loss.
const (
	Running   = "11111111-2222-3333-4444-555555555555"
	Restarted = "99999999-2222-3333-4444-555555555555"

	// TestDir is the directory of the store.
	TestDir = "store"
	// TestStoreID is the id of the store.
	TestStoreID = 0x5107e
)

// A BuiltBatch describes a batch that a Builder has written. Tests compare it with the batch that
// is read.
type BuiltBatch struct {
	Position format.Position
	File     string
	Offset   int64
	Bytes    int64 // without padding
	Payload  string
	Proven   bool
}

// A Builder writes segment files byte by byte.
type Builder struct {
	Files map[string][]byte
	// File is the name of the current segment. Size and Boot are the size and the boot id of new
	// segments.
	File   string
	Header format.SegmentHeader
	Offset int64
	Size   int64
	Boot   string
	At     format.Position
	// Last is the index of the last entry that Fill has written.
	Last node.Index
	// Written lists all batches that were ever written.
	Written []BuiltBatch
}

// NewBuilder returns a Builder without segments.
func NewBuilder() *Builder {
	return &Builder{Files: map[string][]byte{}, Size: 16 * format.BlockBytes, Boot: Running}
}

// Begin starts a segment that continues the log from the position end.
func (b *Builder) Begin(number, predecessor uint64, end format.Position) {
	b.Header = format.SegmentHeader{
		StoreID: TestStoreID, Segment: number, Salt: number*0x9e3779b97f4a7c15 + 1,
		Predecessor: predecessor, End: end, BootID: b.Boot, Bytes: uint64(b.Size),
	}
	b.File, b.Offset, b.At = format.SegmentName(number), format.BlockBytes, end
	b.Files[b.File] = slices.Clone(formerLife(b.Size, number))
	copy(b.Files[b.File], b.Header.Append(nil))
}

// formerLives caches the results of formerLife by size and seed. Tests need the same few contents
// thousands of times.
var formerLives sync.Map

// formerLife returns the content that a reused file has before it becomes a segment: batches of a
// different segment, and garbage. The caller must not modify it.
func formerLife(size int64, seed uint64) []byte {
	key := [2]uint64{uint64(size), seed}
	if cached, ok := formerLives.Load(key); ok {
		return cached.([]byte)
	}
	all := make([]byte, size)
	FillRandom(rand.New(rand.NewPCG(seed, 1)), all)
	b := &Builder{Files: map[string][]byte{"": all}}
	b.Header.Segment, b.Header.Salt = seed-1, 1
	for b.Offset = format.BlockBytes; b.Offset < size; b.Offset += format.BlockBytes {
		b.At = format.Position{Sequence: 999}
		b.Write(NewEntry(1, node.Index(b.Offset), 100))
	}
	formerLives.Store(key, all)
	return all
}

// Unwrite undoes the writes to a segment from an offset on, by restoring the file's older content
// in data.
func (b *Builder) Unwrite(data []byte, file string, from int64) {
	number, _ := format.ParseSegmentName(file)
	copy(data[from:], formerLife(int64(len(data)), number)[from:])
}

// Rotate starts the next segment.
func (b *Builder) Rotate() { b.Begin(b.Header.Segment+1, b.Header.Segment, b.At) }

// Write adds a batch, and returns it.
func (b *Builder) Write(records ...[]byte) BuiltBatch {
	payload := slices.Concat(records...)
	h := format.BatchHeader{
		PayloadBytes: uint32(len(payload)), PayloadChecksum: format.Checksum(payload),
		Sequence: b.At.Sequence + 1, Segment: b.Header.Segment, Offset: uint64(b.Offset),
		Durable: b.At.Sequence, Previous: b.At.Chain, Records: uint32(len(records)),
	}
	return b.Put(h, payload)
}

// Put adds a batch with a given header.
func (b *Builder) Put(h format.BatchHeader, payload []byte) BuiltBatch {
	file := b.Files[b.File]
	chain := h.Put(file[b.Offset:], b.Header.Salt)
	copy(file[b.Offset+format.BatchHeaderBytes:], payload)
	end := b.Offset + format.BatchBytes(int64(len(payload)))
	h.PutFooter(file[end-format.BatchFooterBytes:], b.Header.Salt)
	b.At = format.Position{Sequence: h.Sequence, Chain: chain}
	w := BuiltBatch{
		Position: b.At, File: b.File, Offset: b.Offset,
		Bytes: int64(format.BatchHeaderBytes + len(payload)), Payload: string(payload),
	}
	b.Written = append(b.Written, w)
	b.Offset = end
	return w
}

// Fill writes the first batches of a segment: the opening batch, and entries.
func (b *Builder) Fill(batches int) {
	b.Write(b.Opening()...)
	for range batches - 1 {
		b.Last++
		b.Write(NewEntry(1, b.Last, 40))
	}
}

// Opening returns the records of an opening batch, the first batch of a segment.
func (b *Builder) Opening() [][]byte {
	return [][]byte{
		format.AppendCluster(nil, "c"),
		format.AppendMember(nil, 1, format.Member{Group: "g", ID: 1}),
		format.AppendHardState(nil, 1, node.HardState{Term: 3}),
		format.AppendCheckpoint(nil, 1, format.Checkpoint{Last: b.Last}),
	}
}

// NewEntry returns an entry record with the given number of data bytes, none of which is zero.
func NewEntry(key node.Incarnation, index node.Index, bytes int) []byte {
	data := make([]byte, bytes)
	for i := range data {
		data[i] = byte(i%255) + 1
	}
	e := node.Entry{Index: index, Term: 3, Kind: node.EntryCommand, Data: data}
	return format.AppendEntry(nil, key, &e)
}

// Clone copies the files, so that a test can damage them.
func (b *Builder) Clone() map[string][]byte {
	files := maps.Clone(b.Files)
	for name, data := range files {
		files[name] = slices.Clone(data)
	}
	return files
}

// A ReadFS is a read-only file system. Writing panics.
type ReadFS struct {
	vfs.FS
	Files map[string][]byte
	// Failing maps a file name to an offset. Reads that include this offset fail.
	Failing map[string]int64
	// Largest is the size of the largest read so far.
	Largest int
	// Boot is the boot id of the host, or "" if it is unknown.
	Boot string
}

// ReadDir implements [vfs.FS].
func (r *ReadFS) ReadDir(dir string) ([]string, error) {
	if dir != TestDir {
		return nil, &fs.PathError{Op: "open", Path: dir, Err: fs.ErrNotExist}
	}
	return slices.Sorted(maps.Keys(r.Files)), nil
}

// BootID implements [vfs.FS].
func (r *ReadFS) BootID() string { return r.Boot }

// Open implements [vfs.FS].
func (r *ReadFS) Open(name string) (vfs.File, error) {
	data, ok := r.Files[filepath.Base(name)]
	if !ok {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return &readFile{fs: r, name: filepath.Base(name), data: data}, nil
}

type readFile struct {
	vfs.File
	fs   *ReadFS
	name string
	data []byte
}

// ErrUnreadable is the error of a read that fails.
var ErrUnreadable = fmt.Errorf("the disk has failed")

func (f *readFile) Size() (int64, error) { return int64(len(f.data)), nil }
func (f *readFile) Close() error         { return nil }

func (f *readFile) ReadAt(b []byte, offset int64) (int, error) {
	f.fs.Largest = max(f.fs.Largest, len(b))
	if at, ok := f.fs.Failing[f.name]; ok && offset <= at && at < offset+int64(len(b)) {
		return copy(b, f.data[offset:at]), ErrUnreadable
	}
	return bytes.NewReader(f.data).ReadAt(b, offset)
}

// ThreeSegments returns a store of three segments with three batches each.
func ThreeSegments() *Builder {
	b := NewBuilder()
	b.Begin(1, 0, format.Position{})
	b.Fill(3)
	for range 2 {
		b.Rotate()
		b.Fill(3)
	}
	return b
}

// WithNewest returns a store whose newest batch spans several blocks, and that batch.
func WithNewest() (*Builder, BuiltBatch) {
	b := NewBuilder()
	b.Begin(1, 0, format.Position{})
	b.Fill(3)
	b.Rotate()
	b.Fill(2)
	b.Last += 4
	return b, b.Write(NewEntry(1, b.Last-3, 300), NewEntry(1, b.Last-2, 6000),
		NewEntry(1, b.Last-1, 3000), NewEntry(1, b.Last, 11))
}

// FillRandom fills b with random bytes.
func FillRandom(random *rand.Rand, b []byte) {
	for i := range b {
		b[i] = byte(random.Uint32())
	}
}

// Mutate changes bytes of the first three segments. Each mutation takes four bytes: one selects the
// segment, two the offset, and one is the new value.
func Mutate(files map[string][]byte, mutations []byte) {
	for ; len(mutations) >= 4; mutations = mutations[4:] {
		data := files[format.SegmentName(uint64(mutations[0]%3)+1)]
		data[(int(mutations[1])<<8+int(mutations[2]))%len(data)] = mutations[3]
	}
}
