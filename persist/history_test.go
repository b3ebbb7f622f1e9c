package persist

import (
	"bytes"
	"hash/crc32"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/hooks/block"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/archive"
	"example.com/raftactor/persist/internal/vfs"
)

const (
	goldenHistoryKey  = 0x1112131415161718
	goldenHistoryFile = "history/1112131415161718-0000000000000005-17979cfe362a0000-100000.hist"
)

func historyRecord(index node.Index, term node.Term, ms int64, data, result string) hooks.Applied {
	return hooks.Applied{Result: []byte(result), Command: machine.Command{
		Index: index, Term: term, Version: uint32(term) + 5, Data: []byte(data),
		Time: time.UnixMilli(1_700_000_000_000 + ms).UTC(),
	}}
}

// goldenHistory has the records of each block in testdata/history-v1. The second block follows a
// snapshot at the index 400.
var goldenHistory = [][]hooks.Applied{
	{
		historyRecord(5, 2, 0, "first", "one"), historyRecord(6, 2, 7, "", "two"),
		historyRecord(300, 2, 6, string(bytes.Repeat([]byte("long"), 1100)), "three"),
	},
	{historyRecord(401, 3, 60_000, "last", "four")},
}

func packBlock(after node.Index, records ...hooks.Applied) *block.Block {
	b := block.New(make([]byte, 0, block.HeaderBytes), after, &records[0].Command)
	for _, r := range records {
		b.Append(&r.Command, r.Result)
	}
	return &b
}

func archivesIn(dir string) *archive.Dir {
	return archive.Open(archive.Config{
		FS: vfs.OS{}, Store: dir, Run: func(f func()) { f() }, Warn: func(string, ...any) {},
		Limits: func() (int64, int64) { return math.MaxInt64, math.MaxInt64 },
	})
}

func TestTheGoldenHistoryIsReadWhole(t *testing.T) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/history-v1")))
	a := archivesIn(dir).OpenArchive(goldenHistoryKey, 401, 0)
	var got [][]hooks.Applied
	var afters []node.Index
	for b := a.Read(0); b != nil; b = a.Read(b.Last) {
		var r block.Reader
		var records []hooks.Applied
		r.Reset(b)
		for c := new(machine.Command); ; {
			result, isFound := r.Next(0, c)
			if !isFound {
				break
			}
			records = append(records, hooks.Applied{Command: *c, Result: result})
		}
		got, afters = append(got, records), append(afters, b.After)
	}
	if !reflect.DeepEqual(got, goldenHistory) || !reflect.DeepEqual(afters, []node.Index{3, 400}) {
		t.Errorf("got %v after the indices %v, want %v", got, afters, goldenHistory)
	}
}

func TestAHistoryIsWrittenLikeTheGoldenFile(t *testing.T) {
	dir := t.TempDir()
	archivesIn(dir).OpenArchive(goldenHistoryKey, 0, 1<<20).Append([]*block.Block{
		packBlock(3, goldenHistory[0]...), packBlock(400, goldenHistory[1]...),
	})
	got, err := os.ReadFile(filepath.Join(dir, goldenHistoryFile))
	must(t, err)
	want, err := os.ReadFile(filepath.Join("testdata/history-v1", goldenHistoryFile))
	must(t, err)
	if !bytes.Equal(got, want) {
		t.Error("the layout has changed: it needs a new version, and a new golden file")
	}
}

func TestFormatDocumentNamesTheLayoutOfAHistoryBlock(t *testing.T) {
	b := packBlock(3, goldenHistory[0]...)
	sealed, records := b.Seal(goldenHistoryKey), b.Data[block.HeaderBytes:]
	table := crc32.MakeTable(crc32.Castagnoli)
	expectLayout(t, tableRows(t, "History files"), sealed, map[string]any{
		"magic": []byte("hst1"),
		"checksum of the header": crc32.Update(goldenHistoryKey&math.MaxUint32, table,
			sealed[8:64]),
		"checksum of the records": crc32.Checksum(records, table),
		"version":                 uint32(7),
		"length of the records":   uint64(len(records)),
		"After":                   uint64(3),
		"First":                   uint64(5),
		"Last":                    uint64(300),
		"term":                    uint64(2),
		"time":                    uint64(1_700_000_000_000_000_000),
	})
}

// A recovery keeps a copy in this way. The simulation cannot show that, because [KeepCopy] measures
// the real volume.
func TestACopyTakesOnlyAsMuchOfTheHistoriesAsItNeeds(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir, quiet())
	m := mustMember(t, s, "g", 1)
	growSegments(t, s, m, 3)
	a := m.(hooks.ArchiveStorage).OpenArchive(0)
	for index := range node.Index(100) {
		record := historyRecord(index+1, 1, 0, string(make([]byte, 60_000)), "result")
		a.Append([]*block.Block{packBlock(index, record)})
	}
	must(t, s.Close())
	for _, path := range disposableFiles(vfs.OS{}, dir) {
		must(t, os.Remove(path))
	}
	full, before := &smallVolume{}, archivesIn(dir).Size()
	space, err := full.Space(dir)
	must(t, err)
	full.bytes = -space.FreeBytes
	_, err = setAside(full, dir, nil, false)
	must(t, err)
	space, err = full.Space(dir)
	must(t, err)
	left := archivesIn(dir).Size()
	if space.FreeBytes < 0 || space.FreeBytes > before/4 || left == 0 {
		t.Errorf("got %d free bytes, and %d of the history's %d bytes", space.FreeBytes, left,
			before)
	}
}
