package store

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"slices"
	"sync/atomic"

	"example.com/raftactor/internal/contract/hooks"
)

// A table can move its larger states to scratch files, and keep only their locations in memory. The
// log and the snapshots remain the source of truth, and the files are rebuilt at each start. So a
// state that cannot be written simply stays in memory, and an unreadable file only costs a reload.
//
// States are appended to the newest file, and never change there. A file is deleted when no row and
// no reader needs it. compaction.go moves the remaining states out of files that are mostly
// garbage.
//
// The Raft actor takes the leader's lock and the table's lock, so neither may be held during I/O.

const (
	// movedBytesMin is the smallest state that is worth moving to a file. A moved state costs a
	// disk read, and its row stays in memory anyway.
	movedBytesMin = 512
	// A file is full when it reaches an eighth of the table's states on disk, within these limits.
	fileBytesMin, fileBytesMax = 2 << 20, 256 << 20
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	errCorrupted = errors.New("the checksum is wrong")
	errClosed    = errors.New("the replica has stopped")
)

// A place is the location of a row's state in a scratch file. It is immutable once installed.
type place struct {
	key       string
	file      *file
	offset    int64
	size, sum uint32
}

// A file is one scratch file of a table.
type file struct {
	hooks.ScratchFile
	// users is a reference count: one for each reader, and one while the table lists the file.
	users atomic.Int64

	// The table's lock guards the other fields.

	// size includes liveBytes, the size of the states that rows refer to.
	size, liveBytes int64
	// places lists the file's states by offset. It includes garbage that compaction has not
	// reached.
	places []*place
}

func (f *file) acquire() { f.users.Add(1) }

func (f *file) release() {
	if f.users.Add(-1) == 0 {
		f.Remove()
	}
}

// UseScratch makes the table keep its larger states in files. Call it before any method that
// changes the table. Afterwards, call [Table.Compact] regularly, and [Table.Close] at the end.
func (t *Table) UseScratch(scratch hooks.Scratch, logger *slog.Logger) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.scratch, t.logger = scratch, logger
}

// Intact returns a context that is canceled when a state cannot be read, with the read error as its
// cause. The table is unusable from then on.
func (t *Table) Intact() context.Context { return t.intact }

// Close deletes the files when their readers have finished.
func (t *Table) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.isClosed = true
	t.dropFiles()
}

// dropFiles releases all of the table's files. The caller holds mu here and in the next three
// methods.
func (t *Table) dropFiles() {
	for _, f := range t.files {
		f.release()
	}
	t.files, t.newest, t.fileBytes = nil, nil, 0
	t.updateClaim()
}

// dropIfUnused drops a file that contains only garbage, unless it is the newest file.
func (t *Table) dropIfUnused(f *file) {
	if f.liveBytes > 0 || f == t.newest {
		return
	}
	if k := slices.Index(t.files, f); k >= 0 {
		t.files, t.fileBytes = slices.Delete(t.files, k, k+1), t.fileBytes-f.size
		f.release()
	}
}

func (t *Table) fullFileBytes() int64 {
	return min(max(t.counts.OnDiskBytes/8, fileBytesMin), fileBytesMax)
}

// sealIfFull makes the next append begin a new file, if the newest one is full.
func (t *Table) sealIfFull() {
	if f := t.newest; f != nil && f.size >= t.fullFileBytes() {
		t.newest = nil
		t.dropIfUnused(f)
	}
}

// A row is a key with its value.
type row struct {
	key string
	value
}

// isMovable reports whether the row has a state in memory that belongs in a scratch file.
func (r row) isMovable() bool { return len(r.text) >= movedBytesMin && isStateKey(r.key) }

// textsOf concatenates the texts of some rows.
func textsOf(rows []row) []byte {
	bytes := 0
	for _, r := range rows {
		bytes += len(r.text)
	}
	texts := make([]byte, 0, bytes)
	for _, r := range rows {
		texts = append(texts, r.text...)
	}
	return texts
}

// setOnDisk appends the movable states of some rows to the newest file, and then sets all the rows
// at once. After an error, it has set none.
func (t *Table) setOnDisk(rows []row, isUrgent bool) error {
	movable := slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return !r.isMovable() })
	return t.append(movable, textsOf(movable), isUrgent, func(places []*place) {
		for _, r := range rows {
			if r.isMovable() {
				r.value, places = value{place: places[0]}, places[1:]
			}
			t.setValue(r.key, r.value)
		}
	})
}

// move appends the concatenated states of some rows to the newest file. It points each row at its
// new place, unless the row has changed meanwhile.
func (t *Table) move(rows []row, states []byte, isUrgent bool) error {
	return t.append(rows, states, isUrgent, func(places []*place) {
		for k, r := range rows {
			if t.rows.value(r.key) == r.value {
				t.setValue(r.key, value{place: places[k]})
			}
		}
	})
}

// append writes the concatenated states of some rows to the newest file. If that succeeds, it calls
// install with their places, while it holds mu.
func (t *Table) append(rows []row, states []byte, isUrgent bool, install func([]*place)) error {
	if len(rows) == 0 {
		return t.addPlaces(nil, install)
	}
	t.appending.Lock()
	defer t.appending.Unlock()
	f, err := t.acquireNewest()
	if err == nil {
		defer f.release()
		err = f.Append(states, isUrgent)
	}
	if err != nil {
		if !t.isFailing && !errors.Is(err, errClosed) {
			t.logger.Warn("states of durable grains stay in memory", "error", err)
		}
		t.isFailing = true
		return err
	}
	t.isFailing = false
	places := make([]*place, len(rows))
	for k, r := range rows {
		state := states[:r.size()]
		places[k] = &place{
			key: r.key, file: f, size: uint32(len(state)), sum: crc32.Checksum(state, castagnoli),
		}
		states = states[len(state):]
	}
	return t.addPlaces(places, install)
}

// acquireNewest returns the file to append to. The caller holds appending.
func (t *Table) acquireNewest() (*file, error) {
	t.mu.Lock()
	t.sealIfFull()
	f := t.newest
	if f != nil {
		f.acquire()
	}
	t.mu.Unlock()
	if f != nil {
		return f, nil
	}
	created, err := t.scratch.Create()
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isClosed {
		created.Remove()
		return nil, errClosed
	}
	f = &file{ScratchFile: created}
	f.users.Store(2) // the table and the caller
	t.files, t.newest = append(t.files, f), f
	return f, nil
}

// addPlaces adds the places of states that were just appended to their file, and calls install.
func (t *Table) addPlaces(places []*place, install func([]*place)) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isClosed {
		return errClosed
	}
	for _, p := range places {
		f := p.file
		p.offset, f.places = f.size, append(f.places, p)
		f.size, t.fileBytes = f.size+int64(p.size), t.fileBytes+int64(p.size)
	}
	install(places)
	t.updateClaim()
	return nil
}

// read fills data from the file, starting at the offset of places[0], and verifies the checksums of
// all places. The caller has acquired the file.
func (t *Table) read(data []byte, isBackground bool, places ...*place) error {
	first := places[0]
	err := first.file.Read(data, first.offset, isBackground)
	for _, p := range places {
		state := data[p.offset-first.offset:][:p.size]
		if err == nil && crc32.Checksum(state, castagnoli) != p.sum {
			err = errCorrupted
		}
	}
	if err != nil {
		err = fmt.Errorf("reading a state from a scratch file: %w", err)
		t.fail(err)
	}
	return err
}

// A State is the state of a grain at one moment. It may keep a file from being deleted, so its
// owner must call Read exactly once. The zero value is an empty state.
type State struct {
	value
	table *Table
}

func (t *Table) state(key string) State {
	t.mu.Lock()
	defer t.mu.Unlock()
	v := t.rows.value(key)
	if v.place == nil || t.isClosed {
		return State{value: v}
	}
	v.place.file.acquire()
	return State{v, t}
}

// Read returns the encoded state, or "" if there is none. It may wait for the disk, so the caller
// must hold no lock. After an error, the replica stops.
func (s State) Read() (string, error) {
	switch {
	case s.place == nil:
		return s.text, nil
	case s.table == nil:
		return "", errClosed
	}
	defer s.place.file.release()
	data := make([]byte, s.place.size)
	if err := s.table.read(data, false, s.place); err != nil {
		return "", err
	}
	return string(data), nil
}
