package feed

import (
	"bytes"
	"sort"
	"sync"
	"testing"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/hooks/block"
	"example.com/raftactor/node"
)

// A fakeArchive keeps copies of its blocks. It is its own storage.
type fakeArchive struct {
	// accept runs before each write, and returns how many of the blocks succeed. If it is nil, all
	// do.
	accept func(count int) int
	// isForgetting makes the archive drop each block at once, as it does on a small volume.
	isForgetting bool

	mu     sync.Mutex
	blocks []*block.Block
	// durable is the last index at the last Cut.
	durable node.Index
}

func (a *fakeArchive) OpenArchive(int64) hooks.Archive { return a }

func (a *fakeArchive) Extent() (e hooks.Extent) {
	if b := a.Read(0); b != nil {
		e.First = b.First
	}
	return e
}

func (a *fakeArchive) Append(blocks []*block.Block) (count int) {
	if count = len(blocks); a.accept != nil {
		count = a.accept(count)
	}
	if a.isForgetting {
		return count
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, b := range blocks[:count] {
		if len(a.blocks) > 0 && b.After < a.blocks[len(a.blocks)-1].Last {
			panic("the blocks are out of order")
		}
		data := bytes.Clone(b.Seal(1)[:len(b.Data)])
		a.blocks = append(a.blocks, &block.Block{Header: b.Header, Data: data})
	}
	return count
}

func (a *fakeArchive) Cut() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.blocks) > 0 {
		a.durable = a.blocks[len(a.blocks)-1].Last
	}
}

func (a *fakeArchive) Clear() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.blocks, a.durable = nil, 0
}

func (a *fakeArchive) durableIndex() node.Index {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.durable
}

func (a *fakeArchive) Read(after node.Index) *block.Block {
	a.mu.Lock()
	defer a.mu.Unlock()
	k := sort.Search(len(a.blocks), func(k int) bool { return a.blocks[k].Last > after })
	if k == len(a.blocks) {
		return nil
	}
	return a.blocks[k]
}

func failAll(int) int { return 0 }

// newBudget returns a budget of the given size. A test can have only one size at a time.
func newBudget(t *testing.T, bytes int64) *Budget {
	former := bytesMax
	t.Cleanup(func() { bytesMax = former })
	bytesMax = func() int64 { return bytes }
	return new(Budget)
}

// newHistory returns a history with an archive, unless that is nil.
func newHistory(b *Budget, archive *fakeArchive) *History {
	h := New(0, b)
	if archive != nil {
		h.Open(archive)
	}
	return h
}

// applied returns the command at an index, with a result of the given size.
func applied(index node.Index, resultBytes int) *hooks.Applied {
	return &hooks.Applied{
		Command: machine.Command{
			Index: index, Term: node.Term(1 + index/97), Version: uint32(index / 211),
			Time: time.Unix(int64(index), 0).UTC(), Data: []byte{byte(index), byte(index >> 8)},
		},
		Result: bytes.Repeat([]byte{byte(index)}, resultBytes),
	}
}

// add appends commands with the next indices, and results of the given size.
func add(h *History, count, resultBytes int) {
	for range count {
		a := applied(h.End()+1, resultBytes)
		h.Append(&a.Command, a.Result)
	}
}

func memoryOf(all ...*History) (bytes int64) {
	for _, h := range all {
		h.mu.Lock()
		bytes += h.bytes
		h.mu.Unlock()
	}
	return bytes
}

// expectWhole reads all commands after an index.
func expectWhole(t *testing.T, r *Reader, after node.Index) {
	t.Helper()
	for a := new(hooks.Applied); after < r.history.End(); {
		if r.Next(after, a) == hooks.Present {
			after = a.Command.Index
		} else if missing := r.Fetch(after); missing != 0 {
			t.Fatalf("the commands from %d to %d are missing", after+1, missing)
		}
	}
}
