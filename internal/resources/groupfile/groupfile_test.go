package groupfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// A caseless directory finds its files in any case, as that of macOS does.
type caseless fstest.MapFS

func (c caseless) Open(name string) (fs.File, error) {
	for stored := range c {
		if strings.EqualFold(stored, name) {
			name = stored
		}
	}
	return fstest.MapFS(c).Open(name)
}

func TestUniqueNamesDoNotChange(t *testing.T) {
	if got, want := Unique("Ann"), "Ann+17239b6e25011033"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAFileIsOnlyFoundInItsOwnCase(t *testing.T) {
	dir := caseless{"Ann": {}, "bob": {}, "42": {}, "eve": {Mode: fs.ModeDir}}
	for name, want := range map[string]bool{
		"Ann": true, "ann": false, "ANN": false, "bob": true, "Bob": false, "42": true,
		"eve": false, "joe": false,
	} {
		if got, err := Has(dir, name); got != want || err != nil {
			t.Errorf("%s: got %v, %v, want %v", name, got, err, want)
		}
	}
}

func TestGroupsThatDifferInCaseKeepTheirIDsApart(t *testing.T) {
	unique := func(group string) string { return Unique(group) + idSuffix }
	for name, c := range map[string]struct {
		dir         fs.FS
		group, want string
	}{
		"new":                  {fstest.MapFS{"LOCK": {}}, "Ann", "Ann.member"},
		"new, without case":    {caseless{"LOCK": {}}, "Ann", unique("Ann")},
		"new, in lower case":   {caseless{"LOCK": {}}, "ann", "ann.member"},
		"of a release":         {caseless{"LOCK": {}, "Ann.member": {}}, "Ann", "Ann.member"},
		"taken":                {fstest.MapFS{"Ann.member": {}}, "ann", unique("ann")},
		"taken, without case":  {caseless{"Ann.member": {}}, "ann", unique("ann")},
		"taken by a directory": {fstest.MapFS{"ann.member/x": {}}, "ann", unique("ann")},
		"no longer taken":      {caseless{unique("ann"): {}}, "ann", unique("ann")},
	} {
		if got := idName(c.dir, c.group); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAGroupWithTheNameOfADeviceKeepsItsID(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(ID(dir, "nul"), []byte("4\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(ID(dir, "nul")); string(got) != "4\n" {
		t.Errorf("got %q and %v, want the ID", got, err)
	}
}

func TestOnlyTheIDOfTheGroupIsRemoved(t *testing.T) {
	dir, long := t.TempDir(), strings.Repeat("a", 128)
	write := func(group, text string) {
		if err := os.WriteFile(ID(dir, group), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, group := range []string{"Ann", "ann", long, strings.ToUpper(long)} {
		write(group, "4\n")
	}
	write("own", "of the program")
	want := []string{ID(dir, "Ann"), ID(dir, "own")}
	for _, group := range []string{"ann", long, strings.ToUpper(long), "own", "none"} {
		if err := RemoveID(dir, group); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := filepath.Glob(filepath.Join(dir, "*")); !slices.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}
