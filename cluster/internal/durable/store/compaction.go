package store

import (
	"cmp"
	"context"
	"slices"
)

// An overwritten state stays in its file as garbage. Compaction picks the file with the largest
// share of garbage, and moves its live states to the newest file, until the old file can be
// deleted. It runs in the background once about three sevenths of the bytes are garbage. From about
// one half on, each command also compacts before it returns, which slows down writes and bounds the
// size of the files.

const (
	// stepBytes is about the amount that one step reads and writes.
	stepBytes = 1 << 20
	// stepsPerCommand is enough steps to free more than a command can write, if half of each step
	// is garbage.
	stepsPerCommand = 4
)

// garbageBytes returns the bytes in the scratch files that no row refers to. The caller holds mu
// here and in the next three methods.
func (t *Table) garbageBytes() int64 { return t.fileBytes - t.counts.OnDiskBytes }

func (t *Table) needsCompaction() bool {
	return t.garbageBytes() > t.counts.OnDiskBytes/4*3+t.fullFileBytes()
}

func (t *Table) isCompactionLagging() bool {
	return t.garbageBytes() > t.counts.OnDiskBytes+2*t.fullFileBytes()
}

// updateClaim reserves disk space in the Raft storage for the growth of the scratch files. Even
// without new data, the files grow until compaction catches up, because each overwritten state
// stays in its file as garbage. The reservation includes the file that is being compacted, which
// can add twice its size to the garbage.
func (t *Table) updateClaim() {
	var claim int64
	if t.fileBytes > 0 {
		claim = max(0, 2*t.counts.OnDiskBytes+4*t.fullFileBytes()-t.fileBytes)
	}
	if claim != t.claim {
		t.scratch.Claim(claim - t.claim)
		t.claim = claim
	}
}

// Compact does the background work of a table with scratch files, until it is done or ctx ends.
func (t *Table) Compact(ctx context.Context) {
	t.appending.Lock()
	t.mu.Lock()
	t.sealIfFull() // after deletions, a file counts as full at a smaller size
	t.mu.Unlock()
	t.appending.Unlock()
	for ctx.Err() == nil && t.compactSome((*Table).needsCompaction) {
	}
	t.moveOutRemaining(ctx)
}

// keepUp runs a few compaction steps after a command, if the background compaction lags.
func (t *Table) keepUp() {
	for range stepsPerCommand {
		if !t.compactSome((*Table).isCompactionLagging) {
			return
		}
	}
}

// compactSome runs one compaction step if isDue, and reports whether a step succeeded.
func (t *Table) compactSome(isDue func(*Table) bool) bool {
	f, places := t.takeStep(isDue)
	if f == nil {
		return false
	}
	defer f.release()
	first, last := places[0], places[len(places)-1]
	data := make([]byte, last.offset+int64(last.size)-first.offset)
	if t.read(data, true, places...) != nil {
		return false
	}
	states, moves := data[:0], make([]row, len(places))
	for k, p := range places {
		states = append(states, data[p.offset-first.offset:][:p.size]...)
		moves[k] = row{p.key, value{place: p}}
	}
	// The step may use the volume's reserve of free space only if it leads to the deletion of a file.
	// While a snapshot is being written, it keeps the old files, and may need the reserve itself.
	if t.move(moves, states, t.views.Load() == 0) == nil {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	f.places = append(places, f.places...) // put them back, in order of their offsets
	slices.SortFunc(f.places, func(a, b *place) int { return cmp.Compare(a.offset, b.offset) })
	return false
}

// takeStep acquires the file with the largest share of garbage, and takes the live places in the
// next stepBytes off its list. It returns nil if there is nothing to do.
func (t *Table) takeStep(isDue func(*Table) bool) (victim *file, places []*place) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !isDue(t) {
		return nil, nil
	}
	liveShare := 1.0
	for _, f := range t.files {
		for len(f.places) > 0 && !t.isLive(f.places[0]) {
			f.places = f.places[1:]
		}
		share := float64(f.liveBytes) / float64(f.size)
		if f != t.newest && len(f.places) > 0 && share < liveShare {
			victim, liveShare = f, share
		}
	}
	if victim == nil {
		return nil, nil
	}
	end := victim.places[0].offset + stepBytes
	for len(victim.places) > 0 && victim.places[0].offset < end {
		if t.isLive(victim.places[0]) {
			places = append(places, victim.places[0])
		}
		victim.places = victim.places[1:]
	}
	victim.acquire()
	return victim, places
}

func (t *Table) isLive(p *place) bool { return t.rows.value(p.key).place == p }

// moveOutRemaining retries writing the states that stayed in memory after failed writes.
func (t *Table) moveOutRemaining(ctx context.Context) {
	if t.Counts().movableBytes < stepBytes || t.scratch == nil {
		return
	}
	var moves []row
	bytes := 0
	for key, text := range t.copy().scan(stateRow, "") {
		if r := (row{key, value{text: text}}); r.isMovable() {
			moves, bytes = append(moves, r), bytes+len(text)
		}
		if bytes >= stepBytes {
			if ctx.Err() != nil || t.move(moves, textsOf(moves), false) != nil {
				return
			}
			moves, bytes = moves[:0], 0
		}
	}
	_ = t.move(moves, textsOf(moves), false) // the next call tries again
}
