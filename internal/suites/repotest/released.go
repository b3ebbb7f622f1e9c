package repotest

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const releasedDir = "testdata/released"

var release = flag.String("release", "", "record a new release with this name; see .ci/release")

// LostFacts returns the facts of the last release that are not among today's. A fact is one line
// about an interface, such as a flag with its type. The calling package has one record of them, in
// testdata/released. With the flag -release, today's facts replace the record if the test passes.
func LostFacts(t *testing.T, today []string) []string {
	t.Helper()
	file, released, err := readRecord(releasedDir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if *release == "" || t.Failed() {
			return
		}
		if err := replaceRecord(file, *release, today); err != nil {
			t.Error(err)
		}
	})
	return slices.DeleteFunc(released, func(f string) bool { return slices.Contains(today, f) })
}

// readRecord returns the only record in a directory.
func readRecord(dir string) (file string, facts []string, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.txt"))
	if err != nil {
		return "", nil, err
	}
	if len(files) != 1 {
		return "", nil, fmt.Errorf("%s has the records %q, want exactly one", dir, files)
	}
	text, err := os.ReadFile(files[0])
	if err != nil {
		return "", nil, err
	}
	return files[0], strings.Split(strings.TrimSpace(string(text)), "\n"), nil
}

// replaceRecord writes the record of a release beside the old file, and then deletes the old file.
func replaceRecord(old, name string, facts []string) error {
	path := filepath.Join(filepath.Dir(old), name+".txt")
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = file.WriteString(strings.Join(slices.Sorted(slices.Values(facts)), "\n") + "\n")
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	return os.Remove(old)
}
