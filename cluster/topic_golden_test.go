package raftcluster

import (
	"archive/zip"
	"os"
	"slices"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/topics"
	"example.com/raftactor/internal/harness/simtest"
)

// The snapshot of the store contains the subscriptions of "news". Its log then adds and restores
// those of "städte", removes two of "news", has a removal that comes too late, and lets the system
// "left" leave.
func TestTheGoldenSubscriptionsAreReadWhole(t *testing.T) {
	t.Parallel()
	want := []topics.Subscription{
		{Topic: "news", Sort: topics.Actor, Scope: "db1:8080", Name: "$1", System: "first"},
		{Topic: "news", Sort: topics.Actor, Scope: "old:8080", Name: "$2"},
		{Topic: "news", Sort: topics.Grain, Scope: "Mailer", Name: "ann"},
		{Topic: "städte", Sort: topics.Actor, Scope: "db1:8080", Name: "$1", System: "first"},
		{Topic: "städte", Sort: topics.Grain, Scope: "Mailer", Name: "3:a/b"},
	}
	archive, err := zip.OpenReader("internal/topics/testdata/topics.zip")
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		o := founders(t, 1, 0)[0].withDefaults().Raft
		if err := os.CopyFS(o.Dir, archive); err != nil {
			t.Fatal(err)
		}
		g, err := raftactor.Open(w.System(), "test", o, roster.Apply)
		if err != nil {
			t.Fatal(err)
		}
		var got []topics.Subscription
		err = g.Read(t.Context(), func(s *roster.State) { got = slices.Collect(s.Topics.All()) })
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("got %v and %v, want %v", got, err, want)
		}
		if err := g.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
