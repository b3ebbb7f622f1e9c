package kvstore

import (
	"bufio"
	"fmt"
	"runtime"
	"runtime/metrics"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// BenchmarkImport shows the memory that the first founder takes from the system until it serves,
// and that of the state. Run it alone, with -benchtime 1x.
func BenchmarkImport(b *testing.B) {
	dir := b.TempDir()
	writeLargeSnapshot(b, dir, 1_000_000, strings.Repeat("v", 256))
	for b.Loop() {
		options := raftactor.Options{Dir: b.TempDir(), Import: ImportFrom(dir)}
		store, err := raftactor.Open(actor.NewActorSystem(quiet), "kv", options, Apply)
		must(b, err)
		must(b, store.Read(b.Context(), func(*Store) {}))
		runtime.GC()
		b.ReportMetric(megabytes("/memory/classes/total:bytes"), "peak-MB") // it never shrinks
		b.ReportMetric(megabytes("/gc/heap/live:bytes"), "state-MB")
		must(b, store.Close(b.Context()))
	}
}

func megabytes(metric string) float64 {
	sample := []metrics.Sample{{Name: metric}}
	metrics.Read(sample)
	return float64(sample[0].Value.Uint64()) / 1e6
}

// writeLargeSnapshot writes a snapshot and its summary, without holding the items.
func writeLargeSnapshot(b *testing.B, dir string, keys uint64, value string) {
	sink := createSnapshot(b, dir, keys)
	w, separator := bufio.NewWriter(sink), "{"
	writeSummary(b, dir, Summarize(func(yield func(string, Item) bool) {
		for revision := uint64(1); revision <= keys; revision++ {
			key := fmt.Sprintf("key %07d", revision)
			fmt.Fprintf(w, `%s%q:{"Value":%q,"Revision":%d}`, separator, key, value, revision)
			separator = ","
			yield(key, Item{value, revision})
		}
	}))
	w.WriteString("}")
	must(b, w.Flush())
	must(b, sink.Close())
}
