package kvstore

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	hashicorp "github.com/hashicorp/raft"

	"example.com/raftactor"
)

func writeSummary(t testing.TB, dir string, s Summary) {
	text, err := json.Marshal(s)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, SummaryFile), text, 0o600))
}

func createSnapshot(t testing.TB, dir string, index uint64) hashicorp.SnapshotSink {
	snapshots, err := hashicorp.NewFileSnapshotStore(dir, 1, io.Discard)
	must(t, err)
	_, transport := hashicorp.NewInmemTransport("")
	sink, err := snapshots.Create(1, index, 1, hashicorp.Configuration{}, 1, transport)
	must(t, err)
	return sink
}

func writeSnapshot(t *testing.T, dir string, index uint64, items map[string]Item) {
	must(t, oldSnapshot(items).Persist(createSnapshot(t, dir, index)))
}

func TestOnlyTheReportedDataIsImported(t *testing.T) {
	itemsUpTo := func(revision uint64) map[string]Item {
		items := map[string]Item{}
		for r := range revision {
			items[fmt.Sprint(r)] = Item{"value", r + 1}
		}
		return items
	}
	changed := itemsUpTo(60)
	changed["7"] = Item{"other", 8}
	dir, options := t.TempDir(), raftactor.Options{Dir: t.TempDir()}
	options.Import = ImportFrom(dir)
	for _, step := range []struct {
		prepare func()
		want    string
	}{
		{func() {}, "reading the old leader's summary"},
		{func() { writeSummary(t, dir, Summarize(maps.All(itemsUpTo(60)))) }, "has none"},
		{
			func() { writeSnapshot(t, dir, 30, itemsUpTo(30)) },
			"ends at index 30, and the old leader has reported 60",
		},
		{func() { writeSnapshot(t, dir, 61, itemsUpTo(61)) }, "stop all writes"},
		{func() { writeSnapshot(t, dir, 62, changed) }, "stop all writes"},
	} {
		step.prepare()
		_, err := raftactor.Open(actor.NewActorSystem(quiet), "kv", options, Apply)
		if err == nil || !strings.Contains(err.Error(), step.want) {
			t.Fatalf("got %v, want an error with %q", err, step.want)
		}
	}
	writeSnapshot(t, dir, 63, itemsUpTo(60))
	store, err := raftactor.Open(actor.NewActorSystem(quiet), "kv", options, Apply)
	must(t, err)
	defer store.Close(t.Context())
	must(t, store.Read(t.Context(), func(s *Store) {
		if got := maps.Collect(s.Items.All()); !maps.Equal(got, itemsUpTo(60)) {
			t.Errorf("got %v, want the 60 reported keys", got)
		}
	}))
}
