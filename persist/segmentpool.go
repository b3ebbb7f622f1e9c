package persist

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"

	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

// Suffixes of spares, the preallocated files that become segments. A file ends with .tmp while it
// is being filled with zeros, and with .spare once its length is durable.
const (
	spareSuffix          = ".spare"
	spareTemporarySuffix = ".tmp"
)

// isDisposableName reports whether a store gives this name to a file that no later store needs.
// The suffix alone is not enough, because the directory may also contain files of the application.
var isDisposableName = regexp.MustCompile(
	`^(new-\d+\.(tmp|spare)|[0-9a-f]{16}\.spare|migration\.tmp)$`).MatchString

// sparesMax is the maximum number of spares. A group that takes a snapshot releases several
// segments at once, and needs as many until its next snapshot. With entries of 4 KiB and the
// default number of entries between snapshots, a group needs five segments.
const sparesMax = 8

// zeroBytes is the amount of zeros written at once. A write of the log may have to wait behind that
// many bytes.
const zeroBytes = 1 << 20

var zeros [zeroBytes]byte

// A segmentPool prepares the files that become segments, so that the log never waits for a file to
// grow. A sync takes two thirds of the time if the file is already filled with zeros, and even less
// if it was used before.
type segmentPool struct {
	fs   vfs.FS
	dir  string
	size int64
	// hurry is set while a caller waits for the pool, and makes fill stop writing zeros. Without
	// it, closing a store took 400 ms instead of 10 ms.
	hurry atomic.Bool

	mu locks.Mutex // held while a file is synced
	// Guarded by mu.

	// throttled is true if the log is being written at the same time, so that fill must sync in
	// pieces.
	throttled bool
	ready     []spare
}

type spare struct {
	name string
	size int64
}

// init finds the spares that an earlier run of the store has left. It is called before all other
// methods. next is the number of the next segment.
func (p *segmentPool) init(next uint64) error {
	names, err := p.fs.ReadDir(p.dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !isDisposableName(name) {
			continue
		}
		if size := p.usableBytes(name, names, next); size > 0 && len(p.ready) < sparesMax {
			p.ready = append(p.ready, spare{name, size})
		} else if err := p.fs.Remove(p.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return p.fs.SyncDir(p.dir) // a spare's rename from a segment may not be durable yet
}

// usableBytes returns the size of a spare, or 0 if it cannot be used. A spare is unusable if it
// contains the header of an existing or future segment. That happens if the spare was taken, and a
// crash has undone its renaming. Until it got a new header, it would be mistaken for that segment.
func (p *segmentPool) usableBytes(name string, names []string, next uint64) int64 {
	if !strings.HasSuffix(name, spareSuffix) {
		return 0
	}
	f, err := p.fs.Open(p.path(name))
	if err != nil {
		return 0
	}
	defer f.Close()
	size, err := f.Size()
	var block [format.SegmentHeaderBytes]byte
	_, readErr := f.ReadAt(block[:], 0)
	if err != nil || readErr != nil || size > p.size || size < segmentBytesMin {
		return 0
	}
	h, err := format.ParseSegmentHeader(block[:])
	if err == nil && (h.Segment >= next || slices.Contains(names, format.SegmentName(h.Segment))) {
		return 0
	}
	return size
}

// prepare makes a spare if there is none.
func (p *segmentPool) prepare() error { return p.prepareUnless(segmentBytesMin) }

// prepareUnless makes a spare unless there is a spare of at least the given size.
func (p *segmentPool) prepareUnless(bytes int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if slices.ContainsFunc(p.ready, func(s spare) bool { return s.size >= bytes }) {
		return nil
	}
	return p.build(segmentBytesMin)
}

// build creates a spare that is no smaller than least. The spare is smaller than usual if the disk
// is almost full.
func (p *segmentPool) build(least int64) error {
	for size := max(p.size, least); ; size = max(format.RoundUp(size/2), least) {
		if err := p.create(size); !isFull(err) || size == least {
			return err
		}
	}
}

func (p *segmentPool) create(size int64) error {
	var name string
	exists := func(s spare) bool { return s.name == name+spareSuffix }
	for i := 0; name == "" || slices.ContainsFunc(p.ready, exists); i++ {
		name = fmt.Sprintf("new-%d", i)
	}
	temporary := p.path(name + spareTemporarySuffix)
	f, err := p.fs.Create(temporary)
	if err != nil {
		return err
	}
	err = errors.Join(p.fill(f, size), f.Close())
	if err == nil {
		err = p.fs.Rename(temporary, p.path(name+spareSuffix))
	}
	if err != nil {
		_ = p.fs.Remove(temporary) // the disk may be full
		return err
	}
	if err := p.fs.SyncDir(p.dir); err != nil {
		return fmt.Errorf("%w: %w", errDirSync, err)
	}
	p.ready = append(p.ready, spare{name + spareSuffix, size})
	return nil
}

// errDirSync marks a failed directory sync, which is final even if the cause is a full disk: the
// sync may also have covered the new name of a segment.
var errDirSync = errors.New("syncing the directory")

// isFull reports whether a spare could not be made because the disk is full.
func isFull(err error) bool { return vfs.IsFull(err) && !errors.Is(err, errDirSync) }

// fill writes zeros. While a log is being written, it syncs each piece, because the log would
// otherwise wait for the whole file to be flushed. Without a log, one sync is enough: a new store
// opens in 80 ms instead of 400 ms.
func (p *segmentPool) fill(f vfs.File, size int64) error {
	for at := int64(0); at < size; at += zeroBytes {
		if p.hurry.Load() {
			return errors.Join(f.Truncate(size), f.Sync())
		}
		_, err := f.WriteAt(zeros[:min(zeroBytes, size-at)], at)
		if isLast := at+zeroBytes >= size; err == nil && p.throttled && !isLast {
			err = f.Sync()
		}
		if err != nil {
			return err
		}
	}
	return f.Sync()
}

// shrink removes all spares but one, and reports whether there were more.
func (p *segmentPool) shrink() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.removeSpares(1)
}

// removeSpares removes the oldest spares until only kept of them remain, and reports whether it has
// removed any. It is called with mu held, as are leaveReserve and shorten.
func (p *segmentPool) removeSpares(kept int) bool {
	before := len(p.ready)
	for len(p.ready) > kept && p.fs.Remove(p.path(p.ready[0].name)) == nil {
		p.ready = p.ready[1:]
	}
	return len(p.ready) < before
}

// leaveReserve shortens a spare that is about to become a segment, if it would otherwise use up the
// store's last reserve.
func (p *segmentPool) leaveReserve(taken *spare, least int64) error {
	volume, ok := p.fs.(vfs.Volume)
	if !ok {
		return nil
	}
	r := room{}
	r.Space, _ = volume.Space(p.dir) // zero means unknown
	for _, s := range p.ready {
		r.spareBytes += s.size
	}
	size := segmentBytesWithin(r.usable(), p.size, least)
	// Without free inodes, no new file could use the space that shortening frees.
	if r.TotalBytes == 0 || size >= taken.size || r.LacksInodes {
		return nil
	}
	return p.shorten(taken, size)
}

func (p *segmentPool) shorten(s *spare, size int64) error {
	f, err := p.fs.OpenWritable(p.path(s.name))
	if err != nil {
		return err
	}
	s.size = size
	return errors.Join(f.Truncate(size), f.Sync(), f.Close())
}

// releasedBytesMax limits how much space a spare releases at once, because another program may take
// that space.
const releasedBytesMax = 1 << 20

// release frees space by removing all spares but one, or else by shortening the last spare by up to
// half. It reports whether it has freed any.
func (p *segmentPool) release() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.removeSpares(1) {
		return true
	}
	if len(p.ready) == 0 {
		return false
	}
	last := &p.ready[0]
	size := format.RoundUp(max(last.size/2, last.size-releasedBytesMax, segmentBytesMin))
	return size < last.size && p.shorten(last, size) == nil
}

// take renames a spare that is no smaller than least, and opens it. The new name is not durable
// yet. take creates a spare if necessary.
func (p *segmentPool) take(name string, least int64) (vfs.File, error) {
	p.hurry.Store(true)
	defer p.hurry.Store(false)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.throttled = true
	i := slices.IndexFunc(p.ready, func(s spare) bool { return s.size >= least })
	if i < 0 {
		err := p.build(least)
		if isFull(err) && p.removeSpares(0) { // the spares are too small, and occupy the space
			err = p.build(least)
		}
		if err != nil {
			return nil, err
		}
		i = len(p.ready) - 1
	}
	if err := p.leaveReserve(&p.ready[i], least); err != nil {
		return nil, err
	}
	if err := p.fs.Rename(p.path(p.ready[i].name), p.path(name)); err != nil {
		return nil, err
	}
	p.ready = slices.Delete(p.ready, i, i+1)
	return p.fs.OpenWritable(p.path(name))
}

// recycle makes a spare of a released segment, or removes it.
func (p *segmentPool) recycle(name string, size int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.ready) >= sparesMax || size != p.size {
		return p.fs.Remove(p.path(name))
	}
	recycled := strings.TrimSuffix(name, format.SegmentSuffix) + spareSuffix
	if err := p.fs.Rename(p.path(name), p.path(recycled)); err != nil {
		return err
	}
	if err := p.fs.SyncDir(p.dir); err != nil { // it remains a segment until the rename is durable
		return err
	}
	p.ready = append(p.ready, spare{recycled, size})
	return nil
}

func (p *segmentPool) path(name string) string { return filepath.Join(p.dir, name) }
