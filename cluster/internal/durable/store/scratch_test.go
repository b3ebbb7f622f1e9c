package store

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"

	"google.golang.org/protobuf/types/known/anypb"

	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/contract/hooks"
)

// A fakeScratch has its files in memory.
type fakeScratch struct {
	mu            sync.Mutex
	files         map[*fakeFile]bool
	size, claimed int64
	isFull        bool
	// isForgetful: the files keep no data, and must not be read.
	isForgetful bool
	// beforeRead may be nil.
	beforeRead func(offset int64)
}

type fakeFile struct {
	*fakeScratch
	data []byte
}

func (s *fakeScratch) Create() (hooks.ScratchFile, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := &fakeFile{fakeScratch: s}
	s.files[f] = true
	return f, nil
}

func (s *fakeScratch) Claim(delta int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.claimed += delta
}

func (s *fakeScratch) Size() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

func (s *fakeScratch) IsShort() bool { return s.isFull }

func (f *fakeFile) Append(data []byte, _ bool) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.isFull {
		return syscall.ENOSPC
	}
	if !f.isForgetful {
		f.data, f.size = append(f.data, data...), f.size+int64(len(data))
	}
	return nil
}

func (f *fakeFile) Read(data []byte, offset int64, _ bool) error {
	if f.beforeRead != nil {
		f.beforeRead(offset)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.files[f] {
		panic("a file is read after its removal")
	}
	copy(data, f.data[offset:])
	return nil
}

func (f *fakeFile) Remove() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.files[f] {
		panic("a file is removed twice")
	}
	delete(f.files, f)
	f.size -= int64(len(f.data))
}

// newTableOnDisk expects that the table leaves nothing behind.
func newTableOnDisk(t *testing.T) (*Table, *fakeScratch) {
	table, scratch := NewTable(), &fakeScratch{files: map[*fakeFile]bool{}}
	table.UseScratch(scratch, slog.New(slog.DiscardHandler))
	t.Cleanup(func() {
		if table.Close(); len(scratch.files) > 0 || scratch.claimed != 0 {
			t.Errorf("%d files and a claim of %d remain", len(scratch.files), scratch.claimed)
		}
	})
	return table, scratch
}

func keyOf(grain int) StateKey { return Name{"kind", fmt.Sprint(grain)}.StateKey() }

func putState(t *testing.T, grain int, state string, tables ...*Table) {
	command := writeCommand + string(appendText(appendText(nil, keyOf(grain).key), state))
	for _, table := range tables {
		apply(t, table, 1, command)
	}
}

func TestScratchFilesChangeNoSnapshotAndNoState(t *testing.T) {
	const grains = 200
	plain, random := NewTable(), rand.New(rand.NewPCG(1, 2))
	onDisk, scratch := newTableOnDisk(t)
	for round := range 12 {
		want, wantState := snapshotOf(t, plain), NewPending(plain).State(keyOf(round))
		view, _ := onDisk.Snapshot()
		state := NewPending(onDisk).State(keyOf(round))
		var compacting sync.WaitGroup
		for k := range 1000 {
			repeats := []int{0, 3, 300, 9000}[random.IntN(4)]
			putState(t, random.IntN(grains), strings.Repeat(fmt.Sprint(k), repeats), plain, onDisk)
			if k%100 == 0 {
				compacting.Go(func() { onDisk.Compact(t.Context()) })
			}
		}
		if round%4 == 0 {
			if err := onDisk.Restore(strings.NewReader(snapshotOf(t, plain))); err != nil {
				t.Fatal(err)
			}
		}
		compacting.Wait()
		var got strings.Builder
		if _, err := view.WriteTo(&got); err != nil || got.String() != want {
			t.Fatalf("the view of round %d differs: %v", round, err)
		}
		view.Release()
		if got, err := state.Read(); err != nil || got != wantState.text {
			t.Fatalf("the state of round %d differs: %v", round, err)
		}
	}
	got, want := onDisk.Counts(), plain.Counts()
	if got.Bytes != want.Bytes || got.MemoryBytes > want.Bytes/10 || scratch.size < got.OnDiskBytes {
		t.Errorf("got %+v and files of %d bytes, want the rows of %+v", got, scratch.size, want)
	}
}

// No background work runs, so only the commands keep the files within their bound.
func TestScratchFilesStayBoundedUnderConstantOverwriting(t *testing.T) {
	const grains, stateBytes = 400, 50 << 10
	for name, next := range map[string]func(k int) int{
		"in order":  func(k int) int { return k % grains },
		"at random": func(int) int { return rand.IntN(grains) },
		"a few":     func(k int) int { return k % 3 },
	} {
		t.Run(name, func(t *testing.T) {
			table, scratch := newTableOnDisk(t)
			state := strings.Repeat("x", stateBytes)
			for grain := range grains {
				putState(t, grain, state, table)
			}
			bound := scratch.size + scratch.claimed
			for k := range 10 * grains {
				if putState(t, next(k), state, table); scratch.size > bound {
					t.Fatalf("got %d bytes after %d writes, want at most %d", scratch.size, k, bound)
				}
			}
			if bound > grains*stateBytes*5/2 {
				t.Errorf("the bound is %d for %d bytes", bound, grains*stateBytes)
			}
			for grain := 1; grain < grains; grain++ {
				putState(t, grain, "", table)
			}
			if table.Compact(t.Context()); scratch.size > 2*fileBytesMin {
				t.Errorf("%d bytes remain after the deletions", scratch.size)
			}
		})
	}
}

func TestAnOldPendingFindsStatesThatHaveMoved(t *testing.T) {
	table, _ := newTableOnDisk(t)
	state := strings.Repeat("x", 100<<10)
	for grain := range 60 {
		putState(t, grain, state, table)
	}
	p := NewPending(table)
	for grain := range 60 {
		if grain%20 != 0 {
			putState(t, grain, "", table)
		}
	}
	table.Compact(t.Context())
	for grain := 0; grain < 60; grain += 20 {
		if got, err := p.State(keyOf(grain)).Read(); got != state || !p.IsStateCommitted(keyOf(grain)) {
			t.Fatalf("grain %d has %d bytes: %v", grain, len(got), err)
		}
	}
	if p.PutState(keyOf(0), "new"); p.IsStateCommitted(keyOf(0)) {
		t.Error("a pending state counts as committed")
	}
}

func TestARestoreMovesStatesOutAsItReadsThem(t *testing.T) {
	plain := NewTable()
	for grain := range 60 {
		putState(t, grain, strings.Repeat("x", 100<<10), plain)
	}
	table, scratch := newTableOnDisk(t)
	data := snapshotOf(t, plain)
	var written int64
	atEnd := readerFunc(func() { written = scratch.Size() })
	if err := table.Restore(io.MultiReader(strings.NewReader(data), atEnd)); err != nil {
		t.Fatal(err)
	}
	if written < int64(len(data))-2*stepBytes {
		t.Errorf("only %d of %d bytes were written at the end of the snapshot", written, len(data))
	}
}

func TestStatesOnDiskLeaveNoCopyInMemory(t *testing.T) {
	const grains, perCommand, stateBytes = 2000, 25, 10 << 10
	plain, state := NewTable(), strings.Repeat("x", stateBytes)
	write := func(table *Table) {
		for first := 0; first < grains; first += perCommand {
			command := []byte(writeCommand)
			for grain := first; grain < first+perCommand; grain++ {
				command = appendText(appendText(command, keyOf(grains+grain).key), state)
			}
			apply(t, table, 1, string(command))
		}
	}
	write(plain)
	snapshot := snapshotOf(t, plain)
	restore := func(table *Table) {
		if err := table.Restore(strings.NewReader(snapshot)); err != nil {
			t.Fatal(err)
		}
	}
	for name, fill := range map[string]func(*Table){"commands": write, "a snapshot": restore} {
		table, scratch := newTableOnDisk(t)
		scratch.isForgetful = true
		before := liveHeapBytes()
		fill(table)
		if growth := liveHeapBytes() - before; growth > grains*stateBytes/20 {
			t.Errorf("%s: %d bytes of states keep %d in memory", name, grains*stateBytes, growth)
		}
	}
	runtime.KeepAlive(restore)
}

func liveHeapBytes() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// A readerFunc is an empty reader that calls itself.
type readerFunc func()

func (f readerFunc) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

func TestACorruptedFileYieldsNoState(t *testing.T) {
	for name, read := range map[string]func(*Table) error{
		"a grain": func(table *Table) error {
			_, err := NewPending(table).State(keyOf(0)).Read()
			return err
		},
		"a snapshot": func(table *Table) error {
			view, _ := table.Snapshot()
			defer view.Release()
			_, err := view.WriteTo(io.Discard)
			return err
		},
	} {
		table, scratch := newTableOnDisk(t)
		putState(t, 0, strings.Repeat("x", 1000), table)
		for f := range scratch.files {
			f.data[500]++
		}
		if err := read(table); !errors.Is(err, errCorrupted) || table.Intact().Err() == nil {
			t.Errorf("%s: got %v, want a table that has failed", name, err)
		}
	}
}

func TestStatesStayInMemoryUntilTheVolumeHasSpace(t *testing.T) {
	table, scratch := newTableOnDisk(t)
	scratch.isFull = true
	state := strings.Repeat("x", 100<<10)
	for grain := range 25 {
		putState(t, grain, state, table)
	}
	want := snapshotOf(t, table)
	if c := table.Counts(); c.MemoryBytes != c.Bytes {
		t.Errorf("got %+v on a full volume", c)
	}
	if err := table.Restore(strings.NewReader(want)); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("a restore on a full volume got %v", err)
	}
	scratch.isFull = false
	table.Compact(t.Context())
	if c := table.Counts(); c.OnDiskBytes != 25*int64(len(state)) || snapshotOf(t, table) != want {
		t.Errorf("got %+v, want the same states on disk", c)
	}
}

func TestASlowReadStopsNoOtherGrain(t *testing.T) {
	table, scratch := newTableOnDisk(t)
	state := strings.Repeat("x", 1000)
	putState(t, 0, state, table)
	putState(t, 1, state, table)
	scratch.beforeRead = func(offset int64) {
		if offset > 0 {
			return
		}
		putState(t, 2, state, table) // during the read of the first state
		if got, err := NewPending(table).State(keyOf(1)).Read(); got != state {
			t.Error("the second state differs:", err)
		}
	}
	if got, err := NewPending(table).State(keyOf(0)).Read(); got != state {
		t.Error("the first state differs:", err)
	}
}

func TestTheOverdraftLevelIsFoundAmongAllFields(t *testing.T) {
	for level := range uint32(OverdraftLevelMax + 2) {
		letter := &wire.Letter{
			Kind: "kind", Identity: "\x40\x03", Reminder: "r", LostTurns: 7, OverdraftLevel: level,
			Message: &anypb.Any{Value: make([]byte, 300)}, Failure: &wire.Failure{Number: 1 << 60},
			Trace: map[string]string{"a": "\x40\x05"},
		}
		if got := overdraftLevelIn(mustEncode(letter)); got != min(level, OverdraftLevelMax) {
			t.Errorf("got %d for %d", got, level)
		}
	}
}
