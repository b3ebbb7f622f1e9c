package vfs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/cachetest"
)

type soundDisk struct{}

func (soundDisk) Change(int64) error           { return nil }
func (soundDisk) Rename(old, new string) error { return os.Rename(old, new) }
func (soundDisk) Sync() error                  { return nil }
func (soundDisk) Space() (total, free int64)   { return 1 << 30, 1 << 30 }

func TestALossOfPowerDiscardsExactlyTheUnsyncedChanges(t *testing.T) {
	for script, want := range map[string]string{
		"write":                 "a=one b=two ",
		"write sync":            "a=oNEW b=two ",
		"write sync truncate":   "a=oNEW b=two ",
		"truncate sync write":   "a=o b=two ",
		"create":                "a=one b=two ",
		"create syncdir":        "a=one b=two c= ",
		"write remove":          "a=one b=two ",
		"write remove syncdir":  "b=two ",
		"rename write sync":     "a=oNEW b=two ",
		"write rename syncdir":  "b=one ",
		"write rename truncate": "a=one b=two ",
	} {
		dir, c := t.TempDir(), cached{mounted{disk: soundDisk{}}, new(cachetest.Cache)}
		a, b := filepath.Join(dir, "a"), filepath.Join(dir, "b")
		check := func(all ...error) {
			if err := errors.Join(all...); err != nil {
				t.Fatalf("%s: %v", script, err)
			}
		}
		check(os.WriteFile(a, []byte("one"), 0o600), os.WriteFile(b, []byte("two"), 0o600))
		f, err := c.OpenWritable(a)
		check(err)
		// Windows neither renames nor removes a file that is open for writing.
		rename := func() (err error) {
			check(f.Close(), c.Rename(a, b))
			f, err = c.OpenWritable(b)
			return err
		}
		steps := map[string]func() error{
			"write":    func() error { _, err := f.WriteAt([]byte("NEW"), 1); return err },
			"truncate": func() error { return f.Truncate(1) },
			"sync":     func() error { return f.Sync() },
			"syncdir":  func() error { return c.SyncDir(dir) },
			"remove":   func() error { return errors.Join(f.Close(), c.Remove(a)) },
			"rename":   rename,
			"create": func() error {
				created, err := c.Create(filepath.Join(dir, "c"))
				check(err)
				return created.Close()
			},
		}
		for step := range strings.FieldsSeq(script) {
			check(steps[step]())
		}
		f.Close() // again, after a removal
		check(c.cache.(*cachetest.Cache).Discard())
		files, err := os.ReadDir(dir)
		check(err)
		got := ""
		for _, file := range files {
			content, err := os.ReadFile(filepath.Join(dir, file.Name()))
			check(err)
			got += fmt.Sprintf("%s=%s ", file.Name(), content)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}
