package persist

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay/replaytest"
	"example.com/raftactor/persist/internal/snapshot"
)

const goldenDir = "testdata/golden-v1"

// Keys of the members of the golden store.
const (
	goldenG node.Incarnation = 0xa1a1a1a1a1a1a1a1
	goldenH node.Incarnation = 0xb2b2b2b2b2b2b2b2
	goldenI node.Incarnation = 0xc3c3c3c3c3c3c3c3
)

// goldenStore is a store with every kind of record: three segments, the second of which ends in a
// batch in doubt that the third repeats, and a fourth that never came into effect. The snapshot
// that h/2 has installed has the handle.
func goldenStore(handle string) *replaytest.Builder {
	voters := goldenVoters()
	older := node.SnapshotMeta{
		Index: 3, Term: 1, Time: timeOf(3, 1), ConfigurationIndex: 1, Configuration: voters, Handle: "older.snap",
	}
	hard := node.HardState{Term: 2, Vote: 1, VoteIncarnation: goldenG}
	entry := func(key node.Incarnation, index node.Index, term node.Term, kind node.EntryKind, data string) []byte {
		return format.AppendEntry(nil, key, &node.Entry{
			Index: index, Term: term, Time: timeOf(index, term), Kind: kind, Data: []byte(data),
		})
	}
	member := func(key node.Incarnation, group string, id node.ID) []byte {
		return format.AppendMember(nil, key, format.Member{Group: group, ID: id})
	}
	commit := func(i node.Index) []byte { return format.AppendCommit(nil, goldenG, i) }
	incarnation := func(i node.Incarnation) []byte { return format.AppendIncarnation(nil, goldenG, i) }
	b := replaytest.NewBuilder()
	b.Size = 8 * format.BlockBytes
	b.Begin(1, 0, format.Position{})
	b.Write(format.AppendCluster(nil, "golden"))
	b.Write(
		member(goldenG, "g", 1), format.AppendFounders(nil, goldenG, voters), format.AppendHardState(nil, goldenG, node.HardState{Term: 1}),
		incarnation(0xbeef), entry(goldenG, 1, 1, node.EntryConfiguration, string(voters.Encode())),
		entry(goldenG, 2, 1, node.EntryEmpty, ""), entry(goldenG, 3, 1, node.EntryCommand, "first"),
		entry(goldenG, 4, 1, node.EntryCommand, "second"), entry(goldenG, 5, 1, node.EntryCommand, "overwritten"),
		commit(2),
	)
	b.Write(
		format.AppendTruncate(nil, goldenG, 5), entry(goldenG, 5, 2, node.EntryCommand, "third"),
		format.AppendHardState(nil, goldenG, hard), incarnation(0xfeed), commit(4),
	)
	b.Write(member(goldenI, "i", 3), entry(goldenI, 1, 1, node.EntryEmpty, ""))
	b.Write(
		format.AppendDelete(nil, goldenI), member(goldenH, "h", 2), entry(goldenH, 1, 1, node.EntryEmpty, ""),
		entry(goldenH, 2, 1, node.EntryCommand, "a"), entry(goldenH, 3, 1, node.EntryCommand, "b"), entry(goldenH, 4, 1, node.EntryCommand, "c"),
		format.AppendCompact(nil, goldenH, format.Compaction{Through: 2, ThroughTerm: 1, Snapshot: older}),
	)
	b.Write() // a watermark
	opening := func(last node.Index) [][]byte {
		return [][]byte{
			format.AppendCluster(nil, "golden"),
			member(goldenG, "g", 1), incarnation(0xfeed), format.AppendFounders(nil, goldenG, voters),
			format.AppendHardState(nil, goldenG, hard), format.AppendCheckpoint(nil, goldenG, format.Checkpoint{Last: last}), commit(4),
			member(goldenH, "h", 2),
			format.AppendCheckpoint(nil, goldenH, format.Checkpoint{Through: 2, ThroughTerm: 1, Last: 4, Snapshot: older}),
		}
	}
	first := b.At
	b.Write(format.AppendSuccessor(nil, 2))
	b.Begin(2, 1, first)
	b.Write(opening(5)...)
	end := b.Write(entry(goldenG, 6, 2, node.EntryCommand, "fourth")).Position
	doubtful := entry(goldenG, 7, 2, node.EntryCommand, strings.Repeat("long", 1500))
	b.Write(doubtful)
	b.Begin(3, 2, end)
	b.Write(append(opening(6), doubtful)...)
	newer := node.SnapshotMeta{Index: 10, Term: 4, Time: timeOf(10, 4), ConfigurationIndex: 9, Configuration: voters, Handle: handle}
	b.Write(format.AppendInstall(nil, goldenH, newer), entry(goldenH, 11, 4, node.EntryCommand, "after the snapshot"))
	b.Write(
		format.AppendCopy(nil, goldenG, format.Copy{First: 1, Last: 7}), entry(goldenG, 1, 1, node.EntryConfiguration, string(voters.Encode())),
		entry(goldenG, 2, 1, node.EntryEmpty, ""), entry(goldenG, 3, 1, node.EntryCommand, "first"),
	)
	b.Write(
		format.AppendCopy(nil, goldenG, format.Copy{First: 4, Last: 7}), entry(goldenG, 4, 1, node.EntryCommand, "second"),
		entry(goldenG, 5, 2, node.EntryCommand, "third"), entry(goldenG, 6, 2, node.EntryCommand, "fourth"), doubtful,
	)
	b.Rotate()
	return b
}

func goldenVoters() node.Configuration {
	c := node.NewConfiguration(
		node.Member{ID: 1, Suffrage: node.Voter, Incarnation: goldenG, System: "one", Address: "one:1"},
		node.Member{ID: 2, Suffrage: node.Voter})
	c.Group = 0xd4d4d4d4d4d4d4d4
	return c
}

// describe is all that a store says of itself, but for whether its tail is of this boot.
func describe(t *testing.T, dir string) string {
	t.Helper()
	var b strings.Builder
	found, err := Dump(dir, func(r *RecordInfo) error {
		fmt.Fprintf(&b, "%s %d batch=%d %s %v %x index=%d term=%d bytes=%d %s\n",
			r.File, r.Offset, r.Sequence, r.Kind, r.Member, uint64(r.Incarnation), r.Index, r.Term, r.Bytes, r.Detail)
		return nil
	})
	must(t, err)
	fmt.Fprintf(&b, "store %x of %q, %d batches, %d records, tail %v, damages %v, unreadable %v\n",
		found.StoreID, found.Cluster, found.Batches, found.Records, found.Tail, found.Damage, found.Unreadable)
	for _, g := range found.Segments {
		fmt.Fprintf(&b, "segment %+v\n", g)
	}
	for _, m := range found.Members {
		fmt.Fprintf(&b, "member %v %x term=%d vote=%d entries=%d-%d commit=%d snapshot=%d %s bytes=%d\n",
			m.MemberName, uint64(m.Incarnation), m.Term, m.Vote, m.First, m.Last, m.Commit, m.Snapshot, m.SnapshotFile, m.Bytes)
	}
	for _, f := range found.Snapshots {
		fmt.Fprintf(&b, "snapshot %s, %d bytes, of %v\n", f.File, f.Bytes, f.Member)
	}
	return b.String()
}

// Every later version of the format must read what version 1 has written. These files are never
// written again.
func TestTheGoldenStoreOfVersion1IsRead(t *testing.T) {
	want, err := os.ReadFile(goldenDir + ".txt")
	must(t, err)
	if got := describe(t, goldenDir); got != string(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(goldenDir)))
	s := mustOpen(t, dir, quiet())
	if got := s.clusterID(); got != "golden" {
		t.Errorf("got cluster %q", got)
	}
	g, h := mustMember(t, s, "g", 1), mustMember(t, s, "h", 2)
	var log []string
	for _, m := range []node.Storage{g, h} {
		l := m.Log()
		log = append(log, fmt.Sprint(l.Incarnation(), l.Start().Number(), l.HardState(), l.Commit(), l.Time(), l.Snapshot().Index))
		for _, e := range readAll(t, m) {
			log = append(log, fmt.Sprintf("%d %d %v %.9q", e.Index, e.Term, e.Kind, e.Data))
			if e.Time != timeOf(e.Index, e.Term) {
				t.Errorf("entry %d has the time %d", e.Index, e.Time)
			}
		}
	}
	wantLog := []string{
		fmt.Sprint(0xfeed, 5, node.HardState{Term: 2, Vote: 1, VoteIncarnation: goldenG}, 4, timeOf(7, 2), 0),
		fmt.Sprintf("1 1 configuration %.9q", string(g.Log().(*stagedLog).member.state.configurations[0].Data)),
		`2 1 empty ""`, `3 1 command "first"`, `4 1 command "second"`, `5 2 command "third"`, `6 2 command "fourth"`, `7 2 command "longlongl"`,
		fmt.Sprint(goldenH, 5, node.HardState{}, 0, timeOf(11, 4), 10), `11 4 command "after the"`,
	}
	if !slices.Equal(log, wantLog) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(log, "\n"), strings.Join(wantLog, "\n"))
	}
	snapshot, err := h.OpenSnapshot(h.Log().Snapshot())
	must(t, err)
	state := make([]byte, snapshot.Size())
	_, err = snapshot.ReadAt(state, 0)
	must(t, err)
	if string(state) != "the state of h at 10" {
		t.Errorf("got %q", state)
	}
	must(t, snapshot.Close())
	must(t, g.Close())
	must(t, h.Close())
	must(t, s.Close())
}

func TestTheGoldenStoreOfVersion2IsRead(t *testing.T) {
	const golden = "testdata/golden-v2"
	want, err := os.ReadFile(golden + ".txt")
	must(t, err)
	if got := describe(t, golden); got != string(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(golden)))
	s := mustOpen(t, dir, quiet())
	g := mustMember(t, s, "g", 1)
	if got, want := g.Log().HardState(), (node.HardState{Term: 3, Vote: 2, VoteIncarnation: goldenH}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := len(readAll(t, g)); got != 7 {
		t.Errorf("got %d entries, want 7", got)
	}
	must(t, errors.Join(g.Close(), s.Close()))

	dir = t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(golden)))
	newest := filepath.Join(dir, format.SegmentName(5))
	content, err := os.ReadFile(newest)
	must(t, err)
	clear(content[bytes.LastIndex(content, []byte("RBAT")):]) // the vote
	must(t, os.WriteFile(newest, content, 0o600))
	_, err = Open(dir, quiet())
	isDamage(t, err, format.SegmentName(5))
}

// What writes the format today writes the same bytes.
func TestVersion1IsStillWritten(t *testing.T) {
	names, err := filepath.Glob(filepath.Join(goldenDir, snapshotsDir, "*"+snapshot.Suffix))
	must(t, err)
	for name, want := range goldenStore(filepath.Base(names[0])).Files {
		got, err := os.ReadFile(filepath.Join(goldenDir, name))
		must(t, err)
		if !slices.Equal(got, want) {
			t.Errorf("%s is written in another way now: raise the version", name)
		}
	}
}
