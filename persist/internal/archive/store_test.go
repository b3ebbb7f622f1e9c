package archive

import (
	"bytes"
	"math"
	"reflect"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/hooks/block"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/iobudget"
	"example.com/raftactor/persist/internal/simfs"
	"example.com/raftactor/persist/internal/vfs"
)

// blockBytes is the size of each sealed block of these tests. It has one command, whose index is
// the number of the block.
const blockBytes = 16 << 10

// A store stands for the store of a directory.
type store struct {
	*Dir
	sharedMax, volumeMax int64
	isClosed             bool
	warnings             atomic.Int64
}

func openStore(fs vfs.FS, dir string) *store {
	s := &store{sharedMax: math.MaxInt64, volumeMax: math.MaxInt64}
	s.Dir = Open(Config{
		FS: fs, Store: dir, Reads: iobudget.New(), Writes: iobudget.New(),
		Limits: func() (int64, int64) { return s.sharedMax, s.volumeMax },
		Warn:   func(string, ...any) { s.warnings.Add(1) },
		Run: func(f func()) {
			if !s.isClosed {
				f()
			}
		},
	})
	return s
}

func newStore() (*store, *simfs.FS) {
	fs := simfs.New()
	return openStore(fs, "/s"), fs
}

// reopen returns the archive of the member 1 after a restart with a snapshot.
func reopen(fs vfs.FS, snapshot node.Index) *Archive {
	return openStore(fs, "/s").OpenArchive(1, snapshot, 0)
}

func blocks(first, last node.Index) (all []*block.Block) {
	for index := first; index <= last; index++ {
		c := &machine.Command{
			Index: index, Term: 1, Time: time.Unix(int64(index), 0),
			Data: bytes.Repeat([]byte{byte(index)}, blockBytes-100),
		}
		b := block.New(make([]byte, 0, blockBytes), index-1, c)
		b.Append(c, []byte("result"))
		all = append(all, &b)
	}
	return all
}

// fill appends blocks one at a time.
func fill(t *testing.T, a *Archive, first, last node.Index) {
	t.Helper()
	for _, b := range blocks(first, last) {
		if a.Append([]*block.Block{b}) != 1 {
			t.Fatalf("block %d was not written", b.First)
		}
	}
}

// A span is a range of indices, including both ends.
type span [2]node.Index

// content reads a whole archive, and checks each block.
func content(t *testing.T, a *Archive) (spans []span) {
	t.Helper()
	for b := a.Read(0); b != nil; b = a.Read(b.Last) {
		want := blocks(b.First, b.First)[0]
		if b.Header != want.Header ||
			!bytes.Equal(b.Data[block.HeaderBytes:], want.Data[block.HeaderBytes:]) {
			t.Fatalf("block %d has changed", b.First)
		}
		if len(spans) == 0 || spans[len(spans)-1][1] != b.After {
			spans = append(spans, span{b.First})
		}
		spans[len(spans)-1][1] = b.Last
	}
	return spans
}

func bytesOn(fs *simfs.FS) (bytes int64) {
	for _, f := range fs.Files() {
		bytes += f.Size
	}
	return bytes
}

func expect[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func expectWithin(t *testing.T, got, least, most int64) {
	t.Helper()
	if got < least || got > most {
		t.Errorf("got %d, want %d to %d", got, least, most)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
