package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/exp/apidiff"
)

func moduleOf(t *testing.T, public, internal string) *apidiff.Module {
	t.Helper()
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":          {Data: []byte("module m\ngo 1.27")},
		"m.go":            {Data: []byte("package m\n" + public)},
		"internal/p/p.go": {Data: []byte("package p\n" + internal)},
	})
	if err != nil {
		t.Fatal(err)
	}
	module, err := read(dir)
	if err != nil {
		t.Fatal(err)
	}
	return module
}

func TestOnlyIncompatibleChangesAreReported(t *testing.T) {
	const (
		same, changed = "type T struct{ N int }\n", "type T struct{ N string }\n"
		method        = "func (T) Close() {}\n"
		alias         = "import \"m/internal/p\"\ntype T = p.T"
	)
	for name, c := range map[string]struct{ public, internal, want string }{
		"an added method":         {same + method + "func (T) Open() {}", "", ""},
		"a removed method":        {same, "", "T.Close: removed"},
		"a changed field":         {changed + method, "", "T.N: changed from int to string"},
		"a moved type":            {alias, same + method, ""},
		"moved without a method":  {alias, same, "T.Close: removed"},
		"moved with another type": {alias, changed + method, "T.N: changed from int to string"},
	} {
		found := incompatible(moduleOf(t, same+method, ""), moduleOf(t, c.public, c.internal))
		if got := strings.Join(found, "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestARemovedPackageIsOneChange(t *testing.T) {
	found := incompatible(moduleOf(t, "type T int\nvar V T", ""), &apidiff.Module{Path: "m"})
	if got, want := strings.Join(found, "\n"), "package m: removed"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
