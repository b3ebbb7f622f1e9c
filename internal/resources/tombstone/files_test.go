package tombstone

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
)

// released is a line as 065d517 writes and reads it.
const released = "group=a1 incarnation=b2 left=false\n"

var (
	deleted = Tombstone{Group: 0xa1, Incarnation: 0xb2}
	left    = Tombstone{Group: 3, Incarnation: 4, HasLeft: true}
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// dirWith returns a directory with these texts, by path.
func dirWith(t *testing.T, texts map[string]string) string {
	dir, files := t.TempDir(), fstest.MapFS{}
	for path, text := range texts {
		files[path] = &fstest.MapFile{Data: []byte(text)}
	}
	must(t, os.CopyFS(dir, files))
	return dir
}

func expectTombstones(t *testing.T, dir, name string, want ...Tombstone) {
	t.Helper()
	if got, err := Read(dir, name); !slices.Equal(got, want) || err != nil {
		t.Errorf("%s: got %v, %v, want %v", name, got, err, want)
	}
}

func TestATombstoneGetsItsPlainNameIfThatIsFree(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"Ann", "bob"} {
		must(t, Write(dir, name, List{deleted}))
		if got, err := os.ReadFile(filepath.Join(dir, "deleted", name)); string(got) != released {
			t.Errorf("%s: got %q, %v, want %q", name, got, err, released)
		}
	}
}

func TestFilesOfTheProgramAreNoTombstones(t *testing.T) {
	for name, own := range map[string]map[string]string{
		"a file":            {"deleted": "ann\n"},
		"a directory":       {"deleted/report": "ann\n"},
		"the name":          {"deleted/a": "group=admins\n", "deleted/.a": "x"},
		"an empty file":     {"deleted/a": ""},
		"a subdirectory":    {"deleted/a/report": released},
		"beside tombstones": {"deleted/a": "ann\n", "deleted/b": released},
	} {
		t.Run(name, func(t *testing.T) {
			dir := dirWith(t, own)
			expectTombstones(t, dir, "a")
			must(t, Write(dir, "a", List{deleted}))
			expectTombstones(t, dir, "a", deleted)
			got := map[string]string{}
			root := os.DirFS(dir)
			must(t, fs.WalkDir(root, Subdir, func(path string, e fs.DirEntry, err error) error {
				if err == nil && !e.IsDir() {
					var text []byte
					text, err = fs.ReadFile(root, path)
					got[path] = string(text)
				}
				return err
			}))
			if !maps.Equal(got, own) {
				t.Errorf("got the files %q, want %q", got, own)
			}

			must(t, os.RemoveAll(filepath.Join(dir, Subdir)))
			if !MayExist(dir) {
				t.Error("the tombstones have gone with the program's files")
			}
			expectTombstones(t, dir, "a", deleted)
			must(t, Write(dir, "a", List{deleted, left}))
			expectTombstones(t, dir, "a", deleted, left)
		})
	}
}

func TestAnEmptyDirectoryIsTheProgramsToo(t *testing.T) {
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, Subdir), 0o700))
	must(t, Write(dir, "a", List{deleted}))
	must(t, os.Remove(filepath.Join(dir, Subdir))) // it is still empty
	expectTombstones(t, dir, "a", deleted)
}

func TestTheFirstTombstonesShareTheirDirectory(t *testing.T) {
	afterCrash := dirWith(t, map[string]string{"deleted/" + temporaryPrefix + "1": ""})
	for _, dir := range []string{t.TempDir(), afterCrash} {
		var writers sync.WaitGroup
		for name := range strings.SplitSeq("abcdefgh", "") {
			writers.Go(func() {
				err := Write(dir, name, List{deleted})
				if _, missing := os.Stat(filepath.Join(dir, Subdir, name)); missing != nil {
					t.Error(err, missing)
				}
			})
		}
		writers.Wait()
	}
}

func TestALinkToNothingIsTheProgramsToo(t *testing.T) {
	for _, target := range []string{"nothing", Subdir} {
		dir := t.TempDir()
		must(t, os.Symlink(target, filepath.Join(dir, Subdir)))
		must(t, Write(dir, "a", List{deleted}))
		expectTombstones(t, dir, "a", deleted)
	}
}

func TestNamesThatDifferInCaseShareNoFile(t *testing.T) {
	long := strings.Repeat("a", 128)
	for _, names := range [][2]string{{"Ann", "ann"}, {"ann", "Ann"}, {long, "A" + long[1:]}} {
		dir := dirWith(t, map[string]string{"deleted/" + names[0]: released})
		expectTombstones(t, dir, names[1])
		must(t, Write(dir, names[1], List{left}))
		expectTombstones(t, dir, names[0], deleted)
		expectTombstones(t, dir, names[1], left)
		if files, err := os.ReadDir(filepath.Join(dir, Subdir)); len(files) != 1 {
			t.Errorf("got %v, %v, want only the file of %s", files, err, names[0])
		}
	}
}

func TestNamesThatWindowsReservesHaveTombstones(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"nul", "CON", "ann."} {
		must(t, Write(dir, name, List{deleted}))
		expectTombstones(t, dir, name, deleted)
	}
	expectTombstones(t, dir, "ann")
	if got, want := Names(dir), []string{"CON", "ann.", "nul"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestATombstoneFromARollbackIsTheNewest(t *testing.T) {
	dir := dirWith(t, map[string]string{"deleted/report": "ann\n"})
	must(t, Write(dir, "a", List{left}))
	must(t, os.WriteFile(filepath.Join(dir, "deleted", "a"), []byte(released), 0o600))
	expectTombstones(t, dir, "a", left, deleted)
}

func TestADamagedFileIsAnErrorWithARemedy(t *testing.T) {
	for _, text := range []string{"group=1 inc", "\x00" + released[1:], released + "\x00"} {
		dir := dirWith(t, map[string]string{"deleted/a": text})
		if _, err := Read(dir, "a"); err == nil || !strings.Contains(err.Error(), "remove it") {
			t.Errorf("%q: got %v, want an error with a remedy", text, err)
		}
	}
}
