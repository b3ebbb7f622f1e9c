// Package feed keeps the latest commands that a state machine has applied, with their results, for
// subscribers. The log cannot serve them, because it contains no results.
//
// Each member has one [Ring], and each subscriber has a [Cursor] in it. The state machine evicts
// old commands, and never waits for a cursor. Unless the program asks for a history, the ring keeps
// little more than its cursors still need, so a group without subscribers keeps nothing.
//
// An actor that restarts has no cursor for a moment. So a closed cursor lingers, and keeps its
// commands for the actor's next instance. A [Budget] limits what the closed cursors of all rings in
// an actor system keep.
package feed

import (
	"bytes"
	"math"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/node"
)

const (
	// marginBytes is how much the ring keeps before the slowest cursor, so that a subscriber can
	// resume a few commands earlier.
	marginBytes = 256 << 10
	// While a cursor is more than lagBytes behind, the state machine yields the CPU once per
	// yieldBytes of commands.
	yieldBytes, lagBytes = 1 << 20, 2 << 20
	// blockBytesMax is the size at which a block is full.
	blockBytesMax = 64 << 10
	// A ring with closed cursors updates its budget once per updateBytes of commands.
	updateBytes = 4 << 10
	// slabBytes is the size of an allocation for the data of small commands.
	slabBytes = 2 << 10
	// overheadBytes is added to the size of each command's data and result.
	overheadBytes = 128
)

// Size returns the size with which a command counts towards all limits.
func Size(a *hooks.Applied) int { return overheadBytes + len(a.Command.Data) + len(a.Result) }

// A block is the unit of eviction. Its commands never change, so cursors read them without a lock.
type block struct {
	commands []hooks.Applied // at least one
	// offset is the size of all earlier commands.
	offset int64
}

func (b *block) last() hooks.Position {
	return hooks.PositionOf(b.commands[len(b.commands)-1].Command)
}

// A Ring buffers the latest applied commands without gaps: all commands after a position called its
// floor. It is safe for concurrent use.
type Ring struct {
	historyBytes, blockBytes int64
	// budget is nil without a limit.
	budget atomic.Pointer[Budget]

	mu sync.Mutex
	// Guarded by mu.

	blocks []block
	// slab contains the data of the latest small commands, and has spare capacity for more.
	slab []byte
	// floor is the last entry that the ring lacks, with the reason.
	floor Gap
	// end is the index of the last command or snapshot, and offset the size of all commands so far.
	end    node.Index
	offset int64
	// cursors contains the open cursors, and the closed ones whose commands are still kept (see
	// Linger). lingeringCount counts the closed ones.
	cursors        map[*Cursor]struct{}
	lingeringCount int
	// lastClosed is the latest closed cursor that was kept, or nil. Cursors that close within
	// mergeTime after it are merged into it.
	lastClosed   *Cursor
	lastClosedAt time.Time
	// changed is closed at the next change. It is nil while no cursor waits.
	changed  chan struct{}
	isClosed bool
}

// A Gap is the error of a cursor that may have missed commands, up to a position.
type Gap struct {
	hooks.Position
	// IsSnapshot is true if the state machine has restored a snapshot instead of applying these
	// commands.
	IsSnapshot bool
}

func (g *Gap) Error() string {
	if g.IsSnapshot {
		return "the member has restored a snapshot instead of the commands"
	}
	return "the subscriber is too far behind its member"
}

// New returns a ring that keeps the latest historyBytes even without cursors.
func New(historyBytes int) *Ring {
	r := &Ring{historyBytes: int64(historyBytes), blockBytes: blockBytesMax}
	if historyBytes > 0 {
		r.blockBytes = min(blockBytesMax, r.historyBytes/8)
	}
	return r
}

// Join makes the memory that the ring keeps for closed cursors count towards b.
func (r *Ring) Join(b *Budget) { r.budget.Store(b) }

// Append adds a command, and copies its data. It ignores a command that the machine applies again.
//
// Go's scheduler can starve a subscriber: its goroutine waits in the global run queue behind
// thousands of writers, while a few other writers and the state machine keep waking each other for
// a second. If shouldYield is true, a subscriber lags, and the state machine should call
// runtime.Gosched, which puts it at the end of that queue, too. BenchmarkSubscriberBesideWriters
// shows the effect.
func (r *Ring) Append(a hooks.Applied) (shouldYield bool) {
	shouldYield, hasGrown := r.add(a)
	if hasGrown {
		r.updateBudget()
	}
	return shouldYield
}

// add is Append without the update of the budget. hasGrown reports whether that update is due.
func (r *Ring) add(a hooks.Applied) (shouldYield, hasGrown bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if a.Command.Index <= r.end {
		return false, false
	}
	r.end = a.Command.Index
	if r.isUnused() {
		r.floor = Gap{Position: hooks.PositionOf(a.Command)}
		return false, false
	}
	a.Command.Data = r.copyOf(a.Command.Data)
	if n := len(r.blocks); n == 0 || r.offset-r.blocks[n-1].offset >= r.blockBytes {
		r.addBlock()
	}
	b := &r.blocks[len(r.blocks)-1]
	b.commands = append(b.commands, a)
	before := r.offset
	r.offset += int64(Size(&a))
	r.wake()
	return before/yieldBytes != r.offset/yieldBytes && r.hasLaggard(),
		r.lingeringCount > 0 && before/updateBytes != r.offset/updateBytes
}

// Skip records that the state machine has restored a snapshot, so that the ring lacks all commands
// up to the snapshot's position.
func (r *Ring) Skip(snapshot hooks.Position) {
	defer r.updateBudget()
	r.mu.Lock()
	defer r.mu.Unlock()
	if snapshot.Index > r.end {
		r.blocks, r.floor, r.end = nil, Gap{snapshot, true}, snapshot.Index
		r.wake()
	}
}

// Bounds returns the index of the last entry that the ring lacks, and the index of the last command
// that the state machine has applied, or of the snapshot that it has restored since.
func (r *Ring) Bounds() (floor, end node.Index) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.floor.Index, r.end
}

// After implements [hooks.Results].
func (r *Ring) After(index node.Index) (next []hooks.Applied, floor node.Index) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.after(index), r.floor.Index
}

// Close frees the commands as soon as the open cursors are closed.
func (r *Ring) Close() {
	defer r.updateBudget()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isClosed = true
	for c := range r.cursors {
		if c.expiry != nil {
			c.expiry.Stop()
			delete(r.cursors, c)
		}
	}
	r.lingeringCount = 0
	r.evict()
}

// LingeringBytes implements [Holder].
func (r *Ring) LingeringBytes() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lingeringCount == 0 {
		return 0
	}
	return r.offsetOf(r.blocksBefore(r.firstNeeded(false))) - r.offsetOf(0)
}

// Shed implements [Holder]. It drops the oldest block.
func (r *Ring) Shed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.drop(min(1, r.blocksBefore(r.firstNeeded(false))))
}

// updateBudget reports the ring's size to its budget. The caller must not hold mu.
func (r *Ring) updateBudget() { r.budget.Load().Update(r) }

// The callers of the remaining methods hold mu.

func (r *Ring) isUnused() bool { return len(r.cursors) == 0 && (r.historyBytes == 0 || r.isClosed) }

// hasLaggard reports whether an open cursor is far behind, and can still catch up.
func (r *Ring) hasLaggard() bool {
	for c := range r.cursors {
		isReading := c.expiry == nil && c.handled >= r.floor.Index
		if isReading && r.offset-r.offsetOf(r.search(c.handled)) > lagBytes {
			return true
		}
	}
	return false
}

// copyOf returns a copy of a command's data. Small commands share their allocations.
func (r *Ring) copyOf(data []byte) []byte {
	if len(data) == 0 || len(data) > slabBytes/8 {
		return bytes.Clone(data)
	}
	if cap(r.slab)-len(r.slab) < len(data) {
		r.slab = make([]byte, 0, slabBytes)
	}
	r.slab = append(r.slab, data...)
	return slices.Clip(r.slab[len(r.slab)-len(data):])
}

func (r *Ring) addBlock() {
	b := block{offset: r.offset}
	if n := len(r.blocks); n > 0 {
		b.commands = make([]hooks.Applied, 0, len(r.blocks[n-1].commands))
	}
	r.evict()
	r.blocks = append(r.blocks, b)
}

// after returns the commands that follow an index, up to the end of their block.
func (r *Ring) after(index node.Index) []hooks.Applied {
	if index < r.floor.Index || index >= r.end {
		return nil
	}
	all := r.blocks[r.search(index)].commands
	first := sort.Search(len(all), func(k int) bool { return all[k].Command.Index > index })
	return slices.Clip(all[first:])
}

// search returns the first block with a command after an index, or the number of blocks.
func (r *Ring) search(index node.Index) int {
	return sort.Search(len(r.blocks), func(k int) bool { return r.blocks[k].last().Index > index })
}

// offsetOf returns the offset of a block. For len(r.blocks), it returns the end of the ring.
func (r *Ring) offsetOf(block int) int64 {
	if block == len(r.blocks) {
		return r.offset
	}
	return r.blocks[block].offset
}

// evict drops the blocks that neither the history nor a cursor needs.
func (r *Ring) evict() { r.drop(r.blocksBefore(r.firstNeeded(true))) }

// drop drops the first blocks.
func (r *Ring) drop(count int) {
	if count > 0 {
		r.floor = Gap{Position: r.blocks[count-1].last()}
		clear(r.blocks[:count])
		r.blocks = r.blocks[count:]
	}
}

// blocksBefore returns the number of blocks that end at an offset, or before it.
func (r *Ring) blocksBefore(offset int64) int {
	return sort.Search(len(r.blocks), func(k int) bool { return r.offsetOf(k+1) > offset })
}

// firstNeeded returns the offset of the first byte to keep.
func (r *Ring) firstNeeded(withLingering bool) int64 {
	if r.isUnused() {
		return r.offset
	}
	history := r.offset - r.historyBytes
	slowest, hasCursor := node.Index(math.MaxUint64), false
	for c := range r.cursors {
		if withLingering || c.expiry == nil {
			slowest, hasCursor = min(slowest, c.handled), true
		}
	}
	if !hasCursor {
		return history
	}
	return min(history, max(r.offsetOf(r.search(slowest))-marginBytes, r.offset-bytesMax()))
}

func (r *Ring) wake() {
	if r.changed != nil {
		close(r.changed)
		r.changed = nil
	}
}
