package raftcluster

import (
	"archive/zip"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/roster"
)

// goldenToken is the last token that the cluster in cluster.zip has given.
const goldenToken Token = 6917529027645276161

// unpackGolden returns a copy of the store that 065d517 has written, and its state.
func unpackGolden(t *testing.T) (store string, content *roster.State) {
	t.Helper()
	archive, err := zip.OpenReader("../persist/testdata/065d517/cluster.zip")
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	dir := t.TempDir()
	if err := os.CopyFS(dir, archive); err != nil {
		t.Fatal(err)
	}
	file, err := archive.Open("state.json")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	decoder := json.NewDecoder(file)
	decoder.DisallowUnknownFields() // a renamed field would be lost on both sides
	if err := decoder.Decode(&content); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "store"), content
}

func TestTheGoldenClusterIsReadWholeAndContinues(t *testing.T) {
	t.Parallel()
	store, want := unpackGolden(t)
	o := founders(t, 1, 2*time.Second)[0]
	o.Raft.Dir = store
	g, err := raftactor.Open(quietSystem(t, addressOf(o)), "test", o.Raft, roster.Apply)
	if err != nil {
		t.Fatal(err)
	}
	err = g.Read(t.Context(), func(got *roster.State) {
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
	if err != nil {
		t.Error(err)
	}
	if err := g.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := start(t, o, newKind(nil)).token(t, "g"); got <= goldenToken {
		t.Errorf("got the token %d after %d", got, goldenToken)
	}
}
