package archive

import (
	"iter"
	"sort"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/hooks/block"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/vfs"
)

// Extent implements [hooks.Archive].
func (a *Archive) Extent() hooks.Extent {
	a.dir.mu.Lock()
	defer a.dir.mu.Unlock()
	m := a.member
	if len(m.files) == 0 {
		return hooks.Extent{}
	}
	return hooks.Extent{Bytes: m.bytes, First: m.files[0].first, Time: int64(m.files[0].time)}
}

// Read implements [hooks.Archive].
func (a *Archive) Read(after node.Index) (b *block.Block) {
	for from := after + 1; b == nil && from != 0; {
		f, size, next := a.fileAt(from)
		if from = next; f != nil {
			_ = a.dir.Reads.Run(0, func() error {
				b = a.readFile(f, size, after)
				return nil
			})
		}
	}
	return b
}

// fileAt returns the file that would contain an index, or else the first file, with its size. next
// is the first index of the following file, or zero.
func (a *Archive) fileAt(index node.Index) (f *file, size int64, next node.Index) {
	a.dir.mu.Lock()
	defer a.dir.mu.Unlock()
	files := a.member.files
	if len(files) == 0 {
		return nil, 0, 0
	}
	k := max(1, sort.Search(len(files), func(k int) bool { return files[k].first > index }))
	if k < len(files) {
		next = files[k].first
	}
	return files[k-1], files[k-1].size, next
}

func (a *Archive) readFile(f *file, size int64, after node.Index) (b *block.Block) {
	s := scanner{key: f.key, size: size}
	if h := f.hint.Load(); h != nil && h.last <= after {
		s.offset = h.offset
	}
	opened, err := a.dir.FS.Open(f.path)
	if err == nil {
		defer opened.Close()
		if b = s.next(opened, after); b != nil {
			f.hint.Store(&hint{b.Last, s.offset})
		}
	}
	if (s.isDamaged || err != nil && !vfs.IsGone(err)) && !f.isReported.Swap(true) {
		a.dir.Warn("a file of the history is damaged or unreadable: subscribers get its commands "+
			"from other members", "file", f.path)
	}
	return b
}

// Blocks yields the undamaged blocks of a member with commands after an index. The store in the
// directory need not be open.
func Blocks(
	fs vfs.FS, store string, key node.Incarnation, after node.Index,
) iter.Seq[*block.Block] {
	return func(yield func(*block.Block) bool) {
		for _, f := range list(fs, store) {
			if f.key == key && !f.yieldBlocks(fs, after, yield) {
				return
			}
		}
	}
}

func (f *file) yieldBlocks(fs vfs.FS, after node.Index, yield func(*block.Block) bool) bool {
	opened, err := fs.Open(f.path)
	if err != nil {
		return true // the next block shows the hole
	}
	defer opened.Close()
	s := scanner{key: f.key, size: f.size}
	for b := s.next(opened, after); b != nil; b = s.next(opened, after) {
		if !yield(b) {
			return false
		}
	}
	return true
}

// A scanner reads the blocks of a file in order.
type scanner struct {
	key          node.Incarnation
	size, offset int64
	// isDamaged is true once the scanner has skipped damaged or unreadable bytes.
	isDamaged bool
}

// next returns the next undamaged block with a command after an index, or nil.
func (s *scanner) next(f vfs.File, after node.Index) *block.Block {
	for encoded := make([]byte, block.HeaderBytes); s.offset < s.size; {
		start := s.offset
		_, err := f.ReadAt(encoded, start)
		header, bytes, ok := block.ParseHeader(encoded, s.key, s.size-start)
		if err != nil || !ok {
			s.offset, s.isDamaged = start+block.Alignment, true
			continue
		}
		if s.offset += int64(block.SealedBytes(bytes)); header.Last <= after {
			continue
		}
		b := &block.Block{Header: header, Data: make([]byte, bytes)}
		if _, err := f.ReadAt(b.Data, start); err == nil && b.IsIntact() {
			return b
		}
		s.isDamaged = true
	}
	return nil
}
