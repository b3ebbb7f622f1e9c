// Package disk is a model of a disk with a volatile write cache, whose power can be cut in
// hindsight.
//
// An epoch is the time between two flushes. The disk records the writes of each epoch, so that one
// run of a program yields any number of power cuts. A cut keeps all writes of the earlier epochs,
// any part of the writes of its own epoch, and none of the later ones.
package disk

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
)

// A Disk keeps its contents in memory. It is safe for concurrent use.
type Disk struct {
	size      int64
	formatted image

	mu sync.Mutex
	// Guarded by mu.

	current     image
	base        image     // the contents at the start of the recording
	epochs      [][]write // the writes since then
	isRecording bool
}

type write struct {
	offset int64
	data   []byte
}

// A Cut describes a power cut during the last recording.
type Cut struct {
	Epoch int
	// PieceBytes is the unit in which the epoch's writes survive or vanish. Zero drops them all.
	PieceBytes int
	// Seed chooses the pieces that survive.
	Seed uint64
}

// String describes the cut for the report of a failure.
func (c Cut) String() string {
	if c.PieceBytes == 0 {
		return fmt.Sprintf("cut in epoch %d, without its writes", c.Epoch)
	}
	return fmt.Sprintf("cut in epoch %d, with pieces of %d bytes", c.Epoch, c.PieceBytes)
}

// Load returns a disk with the contents of r, whose size must be a multiple of [BlockBytes].
func Load(r io.Reader) (*Disk, error) {
	formatted, size, err := readImage(r)
	if err != nil {
		return nil, fmt.Errorf("reading the disk image: %w", err)
	}
	return &Disk{size: size, formatted: formatted, current: maps.Clone(formatted)}, nil
}

// Size returns the capacity in bytes.
func (d *Disk) Size() int64 { return d.size }

// Read fills data. It also sees the writes that no flush has made durable.
func (d *Disk) Read(data []byte, offset int64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.current.read(data, offset)
	return nil
}

// Write writes a copy of data to the cache.
func (d *Disk) Write(data []byte, offset int64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	w := write{offset, slices.Clone(data)}
	d.current.write(w)
	if d.isRecording {
		last := len(d.epochs) - 1
		d.epochs[last] = append(d.epochs[last], w)
	}
	return nil
}

// Flush makes all earlier writes durable. It ends the epoch, unless the epoch has no writes.
func (d *Disk) Flush() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isRecording && len(d.epochs[len(d.epochs)-1]) > 0 {
		d.epochs = append(d.epochs, nil)
	}
	return nil
}

// Format restores the contents that [Load] has read, and discards the recording.
func (d *Disk) Format() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.current, d.base, d.epochs, d.isRecording = maps.Clone(d.formatted), nil, nil, false
}

// Record starts a new recording with epoch 0. The current contents count as durable.
func (d *Disk) Record() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.base, d.epochs, d.isRecording = maps.Clone(d.current), [][]write{nil}, true
}

// Stop ends the recording. Later writes are lost at the next cut.
func (d *Disk) Stop() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.isRecording = false
}

// Epoch returns the last epoch of the recording, or -1 if there is no recording.
func (d *Disk) Epoch() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.epochs) - 1
}

// Cut replaces the contents with those after a power cut. The recording stays, for further cuts.
func (d *Disk) Cut(c Cut) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isRecording || c.Epoch < 0 || c.Epoch >= len(d.epochs) {
		return fmt.Errorf("no stopped recording contains epoch %d", c.Epoch)
	}
	d.current = maps.Clone(d.base)
	for _, writes := range d.epochs[:c.Epoch] {
		for _, w := range writes {
			d.current.write(w)
		}
	}
	for _, w := range c.survivors(d.epochs[c.Epoch]) {
		d.current.write(w)
	}
	return nil
}

// survivors returns the pieces of the unflushed writes that reach the disk.
func (c Cut) survivors(unflushed []write) (pieces []write) {
	if c.PieceBytes == 0 {
		return nil
	}
	random := rand.New(rand.NewPCG(c.Seed, 0))
	share := 0.3 + 0.7*random.Float64() // a write that lacks only one piece is hardest to detect
	for _, w := range unflushed {
		size := c.PieceBytes
		if w.mustNotTear() {
			size = max(size, BlockBytes)
		}
		offset := w.offset
		for data := range slices.Chunk(w.data, size) {
			if random.Float64() < share {
				pieces = append(pieces, write{offset, data})
			}
			offset += int64(len(data))
		}
	}
	return pieces
}

// commitMagic begins a commit block in the journal of ext4.
const commitMagic = "\xc0\x3b\x39\x98\x00\x00\x00\x02"

// mustNotTear reports whether the write is the superblock of ext4 or a commit block of its journal.
// Each has one checksum for several sectors, and Linux 6.1 refuses the mount if that is wrong.
func (w write) mustNotTear() bool {
	return w.offset < BlockBytes || bytes.HasPrefix(w.data, []byte(commitMagic))
}
