package osfile

import (
	"io"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newFile creates a file whose content is its name.
func newFile(t *testing.T, dir, name string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	must(t, os.WriteFile(path, []byte(name), 0o600))
	return path
}

func TestAReaderOutlastsTheNameOfItsFile(t *testing.T) {
	dir := t.TempDir()
	name := newFile(t, dir, "a")
	reader, err := Open(name)
	must(t, err)
	defer reader.Close()
	must(t, Rename(name, name+".old"))
	must(t, Remove(name+".old"))
	must(t, SyncDir(dir))
	if got, err := io.ReadAll(reader); string(got) != "a" || err != nil {
		t.Errorf("got %q and %v, want the content", got, err)
	}
}

func TestAChangeOutwaitsAScanner(t *testing.T) {
	for name, change := range map[string]func(scanned, other string) error{
		"rename":  Rename,
		"replace": func(scanned, other string) error { return Rename(other, scanned) },
		"remove":  func(scanned, _ string) error { return Remove(scanned) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				scanner, err := os.Open(newFile(t, dir, "scanned"))
				must(t, err)
				defer scanner.Close()
				defer time.AfterFunc(time.Second, func() { scanner.Close() }).Stop()
				must(t, change(scanner.Name(), newFile(t, dir, "other")))
			})
		})
	}
}

func TestOnlyWindowsReservesNames(t *testing.T) {
	for name, onWindows := range map[string]bool{
		"con": true, "NUL": true, "com1": true, "a.": true, "a ": true, "::1.crt": true,
		"a": false, "a.b": false, "con-1.snap": false, "con+0f.member": false, "+con.backup": false,
	} {
		if got, want := IsReserved(name), onWindows && runtime.GOOS == "windows"; got != want {
			t.Errorf("%q: got %v, want %v", name, got, want)
		}
	}
}
