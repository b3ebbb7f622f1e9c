package raftctl

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// backUp writes a backup of the newest snapshot in a directory, and returns its name.
func backUp(t *testing.T, dir, group string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "backup")
	file, err := os.Create(name)
	must(t, err)
	must(t, rescue.WithStore(dir, func(s *persist.Store) error {
		m, err := s.Open(group, 1)
		must(t, err)
		meta := m.Log().Snapshot()
		state, err := m.OpenSnapshot(meta)
		must(t, err)
		must(t, persist.WriteBackup(file, group, meta, io.NewSectionReader(state, 0, state.Size())))
		must(t, state.Close())
		return m.Close()
	}))
	must(t, file.Close())
	return name
}

// A group is restored in a new directory, and grows.
func TestRestore(t *testing.T) {
	simulate(t, func(t *testing.T) {
		dir := t.TempDir()
		founder := foundList(t,
			raftactor.Options{Dir: filepath.Join(dir, "old"), Address: freeAddress(t)})
		propose(t, founder, "a", "b")
		must(t, founder.Snapshot(t.Context()))
		propose(t, founder, "later")
		must(t, founder.Close(t.Context()))
		file := backUp(t, filepath.Join(dir, "old"), "list")

		code, out, errs := ctl("restore", file, filepath.Join(dir, "new"))
		t.Logf("got %d\n%s%s", code, out, errs)
		if code != exitOK {
			t.Fatal("restoring failed")
		}
		address := freeAddress(t)
		restored := openList(t, raftactor.Options{Dir: filepath.Join(dir, "new"), Address: address})
		expectList(t, restored, "a", "b")
		joined := openList(t, raftactor.Options{
			Join: address, Address: freeAddress(t), Dir: filepath.Join(dir, "joined"),
		})
		propose(t, joined, "c")
		expectList(t, restored, "a", "b", "c")
	})
}

// Errors leave everything as before.
func TestRestoreErrors(t *testing.T) {
	sampletest.SkipIfQuick(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "backup")
	f, err := os.Create(file)
	must(t, err)
	meta := node.SnapshotMeta{Index: 3, Term: 1, Configuration: node.Voters(1), ConfigurationIndex: 1}
	must(t, persist.WriteBackup(f, "a", meta, strings.NewReader("state")))
	must(t, f.Close())
	content, err := os.ReadFile(file)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "cut"), content[:len(content)-1], 0o600))
	used, running := makeStore(t), t.TempDir()
	s, err := persist.Open(running, persist.Options{
		Logger: hclog.NewNullLogger(), SegmentBytes: rescue.SegmentBytes,
	})
	must(t, err)
	defer s.Close()
	for want, args := range map[string][]string{
		"no such file":         {filepath.Join(dir, "none"), filepath.Join(dir, "new")},
		"damaged: backup":      {filepath.Join(dir, "cut"), filepath.Join(dir, "new")},
		"has data of member 1": {file, used},
		"another store uses":   {file, running},
		"not a directory":      {file, filepath.Join(file, "new")},
	} {
		before := snapshotOf(t, dir) + snapshotOf(t, used)
		code, out, errs := ctl(append([]string{"restore"}, args...)...)
		if code != exitFailed || out != "" || !strings.Contains(errs, want) || snapshotOf(t, dir)+snapshotOf(t, used) != before {
			t.Errorf("got %d, %q and %q, want %q", code, out, errs, want)
		}
	}
	expectOutput(t, exitFailed, "id that is not 0", "restore", file, dir, "-id", "0")
	if names, _ := os.ReadDir(dir); len(names) != 2 {
		t.Errorf("got %v in an existing directory, want only its former files", names)
	}
	// The new store is removed when the restoration fails.
	isNew := filepath.Join(dir, "new")
	if code, _, errs := ctl("restore", file, isNew, "-id", "0"); code != exitFailed || !strings.Contains(errs, "id that is not 0") {
		t.Errorf("got %d and %q", code, errs)
	}
	if _, err := os.Stat(isNew); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v, want no directory", err)
	}
}

func TestRestoreAndRecoverKeepTheVersion(t *testing.T) {
	simulate(t, func(t *testing.T) {
		file, dir, backup := filepath.Join(t.TempDir(), "backup"), t.TempDir(), &bytes.Buffer{}
		v := foundList(t, raftactor.Options{Address: freeAddress(t), Version: 3})
		propose(t, v, "a")
		must(t, v.Backup(withDeadline(t), backup))
		must(t, os.WriteFile(file, backup.Bytes(), 0o600))
		expectOutput(t, exitOK, "", "restore", file, dir)
		expectOutput(t, exitOK, "", "recover", dir, "-group", "list", "-yes", "-force")
		store, err := persist.Inspect(dir)
		must(t, err)
		if got := store.Members[0].Configuration.Version; got != 3 {
			t.Errorf("got version %d, want 3", got)
		}
	})
}
