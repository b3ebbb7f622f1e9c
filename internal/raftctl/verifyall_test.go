package raftctl

import (
	"bytes"
	"compress/gzip"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
)

// backUpTwice returns two directories from backup --all. Each group's list has its name in the
// first, and also "later" in the second.
func backUpTwice(t *testing.T, names ...string) (dirs [2]string) {
	at, system := freeAddress(t), newSystem()
	var lists []*list
	for _, name := range names {
		o := raftactor.Options{Address: at, Founders: "1=" + at, Insecure: true, InMemory: true}
		lists = append(lists, listCalled(t, system, name, o))
	}
	for run := range dirs {
		for k, v := range lists {
			propose(t, v, []string{names[k], "later"}[run])
		}
		dirs[run] = filepath.Join(t.TempDir(), "backups")
		timed(t, exitOK, "has backups", "backup", "--all", dirs[run], "--at", at, "--insecure")
	}
	for _, v := range lists {
		must(t, v.Close(context.Background()))
	}
	return dirs
}

// A backupCopy is a directory of backups that a test changes.
type backupCopy struct {
	*testing.T
	dir string
}

func (c backupCopy) read(name string) []byte {
	data, err := os.ReadFile(filepath.Join(c.dir, name))
	must(c.T, err)
	return data
}

func (c backupCopy) write(name string, data []byte) {
	must(c.T, os.WriteFile(filepath.Join(c.dir, name), data, 0o600))
}

func (c backupCopy) remove(names ...string) {
	for _, name := range names {
		must(c.T, os.Remove(filepath.Join(c.dir, name)))
	}
}

func (c backupCopy) pack(names ...string) {
	for _, name := range names {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, _ = w.Write(c.read(name)) // to a buffer
		must(c.T, w.Close())
		c.write(name+".gz", packed.Bytes())
		c.remove(name)
	}
}

func copyBackups(t *testing.T, from, name string) backupCopy {
	c := backupCopy{t, filepath.Join(t.TempDir(), name)}
	must(t, os.CopyFS(c.dir, os.DirFS(from)))
	return c
}

func expectStored(t *testing.T, dir, want string) {
	t.Helper()
	_, names, _ := ctl("groups", "stored", dir)
	if got := strings.Join(strings.Fields(names), " "); got != want {
		t.Errorf("got the groups %q, want %q", got, want)
	}
}

func TestBackupsAreComparedWithTheirList(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	dirs := backUpTwice(t, "ann", "bob", "eve")
	older := backupCopy{t, dirs[0]}
	for name, c := range map[string]struct {
		change          func(backupCopy)
		problem, usable string
	}{
		"missing": {
			func(c backupCopy) { c.remove("eve.backup") }, "eve.backup is missing", "ann bob",
		},
		"all missing": {
			func(c backupCopy) { c.remove("ann.backup", "bob.backup", "eve.backup") },
			"3 problems", "",
		},
		"missing in gzip": {
			func(c backupCopy) { c.pack(contentsName, "ann.backup"); c.remove("bob.backup") },
			"bob.backup is missing", "ann eve",
		},
		"truncated": {
			func(c backupCopy) { c.write("bob.backup", c.read("bob.backup")[:150]) },
			`group "bob": persist: `, "ann eve",
		},
		"stale": {
			func(c backupCopy) { c.write("bob.backup", older.read("bob.backup")) },
			"bob.backup is from another backup", "ann eve",
		},
		"swapped": {func(c backupCopy) {
			ann := c.read("ann.backup")
			c.write("ann.backup", c.read("bob.backup"))
			c.write("bob.backup", ann)
		}, `ann.backup has the group "bob"`, "eve"},
		"renamed": {func(c backupCopy) {
			c.write("x.backup", c.read("eve.backup"))
			c.remove("eve.backup")
		}, "x.backup is not in the list", "ann bob"},
		"an older one beside it": {
			func(c backupCopy) { c.write("old.backup", older.read("bob.backup")) },
			`same group "bob"`, "ann bob eve",
		},
		"a truncated list": {
			func(c backupCopy) { c.write(contentsName, c.read(contentsName)[:200]) },
			contentsName + " is corrupted", "ann bob eve",
		},
		"an empty list": {
			func(c backupCopy) { c.write(contentsName, []byte("{}")) },
			contentsName + " is corrupted", "ann bob eve",
		},
		"a link to no list": {func(c backupCopy) {
			c.remove(contentsName)
			must(c.T, os.Symlink("nothing", filepath.Join(c.dir, contentsName)))
		}, "reading the list", "ann bob eve"},
		"a newer list": {
			func(c backupCopy) { c.write(contentsName, []byte(`{"version":2,"groups":{}}`)) },
			"use a newer raftctl", "ann bob eve",
		},
		"killed": {func(c backupCopy) {
			c.write(contentsName, []byte(`{"version":1,"groups":[
				{"group":"ann","file":"ann.backup"},
				{"group":"bob","file":"bob.backup"},
				{"group":"eve","file":"eve.backup"}]}`))
			c.remove("eve.backup")
		}, `group "eve": its backup has failed, or was interrupted`, "ann bob"},
		"no list, and two of a group": {func(c backupCopy) {
			c.remove(contentsName)
			c.write("old.backup", older.read("bob.backup"))
		}, `same group "bob"`, "ann eve"},
	} {
		t.Run(name, func(t *testing.T) {
			backups, restored := copyBackups(t, dirs[1], "copy"), filepath.Join(t.TempDir(), "new")
			c.change(backups)
			timed(t, exitFailed, c.problem, "verify", backups.dir)
			timed(t, exitFailed, c.problem, "restore", "--all", backups.dir, restored)
			if _, err := os.Stat(restored); err == nil {
				t.Error("a directory was made without --partial")
			}
			_, _, notes := ctl("restore", "--all", "--partial", backups.dir, restored)
			if !strings.Contains(notes, c.problem) {
				t.Errorf("got %q, want %q", notes, c.problem)
			}
			expectStored(t, restored, c.usable)
		})
	}

	t.Run("packed, among other files", func(t *testing.T) {
		backups := copyBackups(t, dirs[1], "copy")
		backups.pack(contentsName, "ann.backup", "eve.backup")
		for _, name := range []string{"README", "._bob.backup", "bob.backup.1.tmp", "notes.wal"} {
			backups.write(name, []byte("x"))
		}
		if code, out, notes := ctl("verify", backups.dir); code != exitOK || notes != "" {
			t.Errorf("got code %d, %q and %q, want success", code, out, notes)
		}
		timed(t, exitOK, "Restored: 3 groups", "restore", "--all", backups.dir, t.TempDir())
	})
	t.Run("a failed backup without a list", func(t *testing.T) {
		backups := copyBackups(t, dirs[1], "monday.incomplete-123")
		backups.remove(contentsName)
		timed(t, exitFailed, "a backup that has failed", "verify", backups.dir+"/")
	})
	t.Run("the rest from an older backup", func(t *testing.T) {
		backups, restored := copyBackups(t, dirs[1], "copy"), t.TempDir()
		backups.remove("eve.backup")
		timed(t, exitUsage, "needs --all", "restore", "--partial", backups.dir, restored)
		timed(t, exitOK, "left out", "restore", "--all", "--partial", backups.dir, restored)
		timed(t, exitOK, "is restored", "restore", filepath.Join(older.dir, "eve.backup"), restored)
		expectStored(t, restored, "ann bob eve")
	})
}

func TestBackupsOfGroupsThatDifferInCaseShareNoFile(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	long := strings.Repeat("x", 128)
	names := []string{"ANN", "Ann", "Bob", strings.ToUpper(long), "ann", long}
	backups, caseless := backupCopy{t, backUpTwice(t, names...)[0]}, map[string]bool{}
	files, err := os.ReadDir(backups.dir)
	must(t, err)
	for _, file := range files {
		caseless[strings.ToLower(file.Name())] = true
	}
	if len(caseless) != len(names)+1 || !caseless["ann.backup"] || !caseless["bob.backup"] {
		t.Errorf("got %v, want the list, and a file for each group", caseless)
	}
	o := raftactor.Options{Dir: t.TempDir()}
	timed(t, exitOK, "Restored: 6 groups", "restore", "--all", backups.dir, o.Dir)
	system := newSystem()
	for _, name := range names {
		expectList(t, listCalled(t, system, name, o), name)
	}
}

func TestVerifyNamesADirectoryWithoutBackups(t *testing.T) {
	if code, _, got := ctl("verify", t.TempDir()); code != exitFailed ||
		!strings.Contains(got, "has no backups") {
		t.Errorf("got %d and %s, want an error about missing backups", code, got)
	}
}
