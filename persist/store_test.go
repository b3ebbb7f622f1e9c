package persist

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"weak"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/simfs"
)

// quiet are options of a small store that logs nothing, and writes when the test says so.
func quiet() Options {
	return Options{Logger: hclog.NewNullLogger(), SegmentBytes: 1 << 16, synchronous: true}
}

func mustOpen(t testing.TB, dir string, opts Options) *Store {
	t.Helper()
	s, err := Open(dir, opts)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func mustMember(t testing.TB, s *Store, group string, id node.ID) node.Storage {
	t.Helper()
	m, err := s.Open(group, id)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// commands makes entries of a term, each with data that names it.
func commands(term node.Term, first, last node.Index) []node.Entry {
	var entries []node.Entry
	for i := first; i <= last; i++ {
		entries = append(entries, node.Entry{
			Index: i, Term: term, Time: timeOf(i, term), Kind: node.EntryCommand, Data: fmt.Appendf(nil, "entry %d of term %d", i, term),
		})
	}
	return entries
}

// timeOf is the time of an entry. It increases along a log.
func timeOf(i node.Index, term node.Term) int64 { return int64(term)<<20 + int64(i) }

// syncNow makes the staged records durable, and waits for it.
func syncNow(t *testing.T, s *Store, m node.Storage) {
	t.Helper()
	done := errors.New("the member was not notified")
	if m.Sync(1, func(_ uint64, err error) { done = err }) {
		return
	}
	for s.writeNext() {
	}
	must(t, done)
}

// readAll reads a member's log from memory, or from disk where that is needed.
func readAll(t *testing.T, m node.Storage) []node.Entry {
	t.Helper()
	log := m.Log()
	var all []node.Entry
	for i := log.FirstIndex(); i <= log.LastIndex(); {
		entries, err := log.Entries(i, log.LastIndex()+1, 1<<20)
		if errors.Is(err, node.ErrNotInMemory) {
			entries, err = m.ReadEntries(i, log.LastIndex()+1, 1<<20)
		}
		must(t, err)
		if len(entries) == 0 {
			t.Fatalf("no entries at %d of %d to %d", i, log.FirstIndex(), log.LastIndex())
		}
		all = append(all, entries...)
		i += node.Index(len(entries))
	}
	return all
}

func equalEntries(a, b []node.Entry) bool {
	return slices.EqualFunc(a, b, func(a, b node.Entry) bool {
		return a.Index == b.Index && a.Term == b.Term && a.Time == b.Time && a.Kind == b.Kind && string(a.Data) == string(b.Data)
	})
}

// An empty path is most likely a setting that is missing, and a store takes 128 MiB.
func TestAStoreNeedsADirectory(t *testing.T) {
	disk := simfs.New()
	if _, err := Open("", onDisk(disk, 1)); err == nil || len(disk.Files()) > 0 {
		t.Errorf("got %v, and files %v", err, disk.Files())
	}
}

func TestSyncedRecordsAreThereAfterClose(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir, quiet())
	m := mustMember(t, s, "g", 1)
	log := m.Log()
	life := log.Incarnation()
	hard := node.HardState{Term: 3, Vote: 2, VoteIncarnation: 77}
	must(t, log.SetHardState(hard))
	must(t, log.SetFounders(node.Voters(1, 2, 3)))
	must(t, log.Append(commands(1, 1, 5)))
	must(t, log.Truncate(4))
	must(t, log.Append(commands(3, 4, 6)))
	log.SetCommit(4)
	syncNow(t, s, m)
	must(t, m.Close())
	must(t, s.Close())

	s = mustOpen(t, dir, quiet())
	defer s.Close()
	m = mustMember(t, s, "g", 1)
	log = m.Log()
	want := append(commands(1, 1, 3), commands(3, 4, 6)...)
	if got := readAll(t, m); !equalEntries(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if log.Incarnation() != life || log.HardState() != hard || !log.Founders().Equal(node.Voters(1, 2, 3)) {
		t.Errorf("got life %v, %+v, founders %v", log.Incarnation(), log.HardState(), log.Founders())
	}
	if log.Commit() != 4 || log.Time() != timeOf(6, 3) {
		t.Errorf("got commit index %d and time %d", log.Commit(), log.Time())
	}
	if s.Recovery().TailDropped != nil {
		t.Errorf("a tail was dropped: %+v", s.Recovery().TailDropped)
	}
}

func TestSegmentsGoRound(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir, quiet())
	m := mustMember(t, s, "g", 1)
	next := node.Index(1)
	for range 100 {
		must(t, m.Log().Append(commands(1, next, next+9)))
		next += 10
		syncNow(t, s, m)
		if next%50 == 1 {
			w, err := m.CreateSnapshot(node.SnapshotMeta{Index: next - 1, Term: 1, Configuration: node.Voters(1), ConfigurationIndex: 1})
			must(t, err)
			_, err = w.Write([]byte("state"))
			must(t, err)
			handle, err := w.Commit()
			must(t, err)
			meta := node.SnapshotMeta{Index: next - 1, Term: 1, Configuration: node.Voters(1), ConfigurationIndex: 1, Handle: handle}
			must(t, m.Log().Compact(meta, next-6))
			syncNow(t, s, m)
		}
	}
	if n := len(s.wal.segments); n > 3 {
		t.Errorf("there are %d segments, of which at most 3 are needed", n)
	}
	must(t, m.Close())
	must(t, s.Close())
	s = mustOpen(t, dir, quiet())
	defer s.Close()
	m = mustMember(t, s, "g", 1)
	if got, want := readAll(t, m), commands(1, next-5, next-1); !equalEntries(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// stateOf returns the durable state of a member.
func stateOf(m *member) *state {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

// A copy that is started has the number of the next start, too, but not its random half. An old
// backup has an older number.
func TestTheStartOfACopyDiffersFromThatOfTheStore(t *testing.T) {
	dir, copied := t.TempDir(), filepath.Join(t.TempDir(), "copy")
	start := func(dir string) node.Start {
		s := mustOpen(t, dir, quiet())
		defer s.Close()
		m := mustMember(t, s, "g", 1)
		got := m.Log().Start()
		for next := node.Index(1); s.wal.segment.number < uint64(got.Number())+3; next++ { // other segments change nothing
			must(t, m.Log().Append([]node.Entry{{Index: m.Log().LastIndex() + 1, Term: 1, Kind: node.EntryCommand, Data: make([]byte, 9000)}}))
			syncNow(t, s, m)
		}
		must(t, m.Close())
		if again := mustMember(t, s, "g", 1).Log().Start(); again != got {
			t.Errorf("the start changes from %x to %x while the store is open", got, again)
		}
		return got
	}
	first := start(dir)
	must(t, os.CopyFS(copied, os.DirFS(dir)))
	second, copy := start(dir), start(copied)
	if second.Number() != copy.Number() || second == copy || second.Number() <= first.Number() {
		t.Errorf("got the starts %x and %x after %x, want the same higher number, and different random halves", second, copy, first)
	}
	if third := start(dir); third.Number() <= copy.Number() {
		t.Errorf("got the start %x after %x", third, copy)
	}
}

// A store keeps its ID, a copy has the same, and another store has another.
func TestTheIDOfAStore(t *testing.T) {
	dir, copied := t.TempDir(), filepath.Join(t.TempDir(), "copy")
	s := mustOpen(t, dir, quiet())
	id := s.ID()
	must(t, s.Close())
	must(t, os.CopyFS(copied, os.DirFS(dir)))
	for name, c := range map[string]struct {
		dir  string
		same bool
	}{"opened again": {dir, true}, "copied": {copied, true}, "emptied": {t.TempDir(), false}} {
		s := mustOpen(t, c.dir, quiet())
		if (s.ID() == id) != c.same || s.ID() == 0 {
			t.Errorf("%s: the ID is %d, and it was %d", name, s.ID(), id)
		}
		must(t, s.Close())
	}
}

func TestMembersOfAGroupFollowOpenAndDelete(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir, quiet())
	for _, name := range []MemberName{{Group: "a", ID: 3}, {Group: "b", ID: 2}, {Group: "a", ID: 1}} {
		must(t, mustMember(t, s, name.Group, name.ID).Close())
	}
	must(t, s.Delete("b", 2))
	for range 2 {
		if a, b := s.MembersOf("a"), s.MembersOf("b"); !slices.Equal(a, []node.ID{1, 3}) || b != nil {
			t.Errorf("got %v and %v, want [1 3] and none", a, b)
		}
		must(t, s.Close())
		s = mustOpen(t, dir, quiet())
	}
	must(t, s.Close())
}

func TestAClosedMemberKeepsNoEntriesInMemory(t *testing.T) {
	s := mustOpen(t, t.TempDir(), quiet())
	defer s.Close()
	m, entries := mustMember(t, s, "g", 1), commands(1, 1, 1)
	entries[0].Data = make([]byte, 1<<10)
	data := weak.Make(&entries[0].Data[0])
	must(t, m.Log().Append(entries))
	syncNow(t, s, m)
	must(t, m.Close())
	if runtime.GC(); data.Value() != nil {
		t.Error("the entry is still in memory")
	}
}
