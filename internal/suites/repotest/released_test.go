package repotest

import (
	"flag"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	apicheck     = flag.String("apicheck", "", "the program .tools/apicheck; see .ci/compatible")
	releasedTree = flag.String("released", "", "a directory with the files of the last release")
)

func TestReleasedGoNamesStay(t *testing.T) {
	if *apicheck == "" {
		t.Skip("it needs the files of the last release: run .ci/compatible")
	}
	for scope, module := range map[Scope]string{Go: "/.", GoCluster: "/cluster"} {
		cmd := exec.Command(*apicheck, *releasedTree+module, "../../.."+module)
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v: %v", cmd, err)
		}
		ExpectAccepted(t, scope, strings.FieldsFunc(string(out), func(r rune) bool {
			return r == '\n'
		}))
	}
}

func TestAReleaseReplacesTheRecord(t *testing.T) {
	t.Chdir(t.TempDir())
	err := os.CopyFS(releasedDir, fstest.MapFS{"old.txt": {Data: []byte("kept\nlost\n")}})
	if err != nil {
		t.Fatal(err)
	}
	defer func(before string) { *release = before }(*release)
	*release = "new"
	t.Run("release", func(t *testing.T) {
		if got := LostFacts(t, []string{"kept", "added"}); !slices.Equal(got, []string{"lost"}) {
			t.Errorf("got the lost facts %q, want only %q", got, "lost")
		}
	})
	file, got, err := readRecord(releasedDir)
	want := []string{"added", "kept"}
	if !strings.HasSuffix(file, "new.txt") || !slices.Equal(got, want) {
		t.Errorf("got %q in %q and %v, want %q in new.txt", got, file, err, want)
	}
}

func TestADirectoryNeedsExactlyOneRecord(t *testing.T) {
	for _, files := range []fstest.MapFS{{}, {"a.txt": {}, "b.txt": {}}} {
		dir := t.TempDir()
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		if file, _, err := readRecord(dir); err == nil {
			t.Errorf("got %s among %d records, want an error", file, len(files))
		}
	}
}
