package raftctl

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/persist"
)

func namesIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	must(t, err)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func TestADirectoryIsRestoredInPlace(t *testing.T) {
	simulate(t, func(t *testing.T) {
		o := raftactor.Options{Dir: t.TempDir(), Address: freeAddress(t)}
		v, backups := foundList(t, o), filepath.Join(t.TempDir(), "monday")
		propose(t, v, "kept")
		timed(t, exitOK, "", "backup", "--all", backups, "--at", o.Address, "--insecure")
		propose(t, v, "mistake")
		timed(t, exitFailed, persist.ErrLocked.Error(), "wal", "set-aside", o.Dir, "--yes")
		must(t, v.Close(t.Context()))
		timed(t, exitOK, "Nothing has been changed", "wal", "set-aside", o.Dir)
		timed(t, exitFailed, "has data of member 1", "restore", "--all", backups, o.Dir)
		timed(t, exitOK, "aside-1", "wal", "set-aside", o.Dir, "--yes")
		timed(t, exitOK, "has no data.", "wal", "set-aside", o.Dir, "--yes")
		timed(t, exitOK, "", "wal", "verify", filepath.Join(o.Dir, "aside-1"))
		timed(t, exitFailed, "only copy", "wal", "clean", o.Dir, "--yes")
		timed(t, exitOK, "Restored", "restore", "--all", backups, o.Dir)
		timed(t, exitOK, "aside-2", "wal", "set-aside", o.Dir, "--yes")
		timed(t, exitOK, "Restored", "restore", "--all", backups, o.Dir)
		expectList(t, openList(t, o), "kept")
		timed(t, exitOK, "Deleted", "wal", "clean", o.Dir, "--yes")
		timed(t, exitOK, "no former files", "wal", "clean", o.Dir, "--yes")
	})
}

func TestSetAsideWarnsOfAPathThatHasNeverHadAStore(t *testing.T) {
	emptied := makeStore(t)
	timed(t, exitOK, "aside-1", "wal", "set-aside", emptied, "--yes")
	for name, c := range map[string]struct{ dir, warning string }{
		"missing": {filepath.Join(t.TempDir(), "dtaa"), "does not exist: check the path"},
		"empty":   {t.TempDir(), "has never had a store: check the path"},
		"emptied": {emptied, ""},
	} {
		code, out, errs := ctl("wal", "set-aside", c.dir, "--yes")
		isRight := strings.Contains(errs, c.warning) && (errs == "") == (c.warning == "")
		if code != exitOK || !strings.Contains(out, "has no data") || !isRight {
			t.Errorf("%s: got %d, %q, %q, want the warning %q", name, code, out, errs, c.warning)
		}
	}
}

func TestCleanKeepsAGroupThatAStartHasNotBroughtBack(t *testing.T) {
	for name, founders := range map[string]int{"still founding": 3, "founded empty": 1} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				o := raftactor.Options{Dir: t.TempDir(), Address: freeAddress(t)}
				o.Limits.RetainEntries = -1 // a compacted log begins like a restored one
				v := foundList(t, o)
				propose(t, v, "only here")
				must(t, v.Close(t.Context()))
				timed(t, exitOK, "aside-1", "wal", "set-aside", o.Dir, "--yes")
				o.Founders = "1=" + o.Address
				if founders > 1 {
					o.Founders += ",2=" + freeAddress(t) + ",3=" + freeAddress(t)
				}
				if v = openList(t, o); founders == 1 {
					propose(t, v, "new")
					mustCtl(t, "snapshot", "--group", "list", "--at", o.Address, "--insecure")
					timed(t, exitFailed, `only copy of "list"`, "wal", "clean", o.Dir, "--yes")
					must(t, v.Delete(t.Context())) // its tombstone says nothing about the old group
				}
				timed(t, exitFailed, `only copy of "list"`, "wal", "clean", o.Dir, "--yes")
				timed(t, exitOK, "Deleted", "wal", "clean", o.Dir, "--yes", "--force")
			})
		})
	}
}

func TestCleanFollowsSeveralRecoveries(t *testing.T) {
	simulate(t, func(t *testing.T) {
		o := raftactor.Options{Dir: t.TempDir(), Address: freeAddress(t)}
		for _, open := range []func(*testing.T, raftactor.Options) *list{foundList, openList} {
			v := open(t, o)
			propose(t, v, "a")
			must(t, v.Close(t.Context()))
			mustCtl(t, "recover", "--all", o.Dir, "--yes", "--force")
		}
		expectList(t, openList(t, o), "a", "a")
		timed(t, exitOK, "old-2", "wal", "clean", o.Dir, "--yes")
		timed(t, exitOK, "no former files", "wal", "clean", o.Dir, "--yes")
	})
}

func TestCleanLeavesAndNamesTheFilesOfTheUser(t *testing.T) {
	dir := makeStore(t)
	_, err := persist.KeepCopy(dir)
	must(t, err)
	mine := []string{
		"app.conf", "backups/0000000000000001.wal", "deleted/ann", "my.member",
		"old-1/notes", "snapshots/holiday.snap",
	}
	for _, name := range mine {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte("mine"), 0o600))
	}
	must(t, os.WriteFile(filepath.Join(dir, "a.member"), []byte("4\n"), 0o600))
	must(t, tombstone.Write(dir, "bob", tombstone.List{{Group: 1}}))
	timed(t, exitOK, "aside-1", "wal", "set-aside", dir, "--yes")
	timed(t, exitOK, "app.conf", "wal", "clean", dir, "--force")
	timed(t, exitOK, "app.conf", "wal", "clean", dir, "--force", "--yes")
	var left []string
	aside := os.DirFS(filepath.Join(dir, "aside-1"))
	must(t, fs.WalkDir(aside, ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			left = append(left, name)
		}
		return err
	}))
	if !slices.Equal(left, mine) {
		t.Errorf("got %v, want %v", left, mine)
	}
}

func TestAnInterruptedSetAsideKeepsTheFilesTogether(t *testing.T) {
	dir := makeStore(t)
	segment, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	moving := filepath.Join(dir, "aside-unfinished")
	must(t, os.Mkdir(moving, 0o700))
	must(t, os.Rename(segment[0], filepath.Join(moving, filepath.Base(segment[0]))))
	timed(t, exitOK, "aside-1", "wal", "set-aside", dir, "--yes")
	timed(t, exitOK, "entries=1-8", "wal", "ls", filepath.Join(dir, "aside-1"))
	timed(t, exitFailed, "but no store", "wal", "set-aside", filepath.Dir(dir), "--yes")
}

func TestSetAsideKeepsNoScratchFiles(t *testing.T) {
	dir := makeStore(t)
	must(t, os.WriteFile(filepath.Join(dir, "new-0000000000000007.tmp"), []byte("states"), 0o600))
	timed(t, exitOK, "aside-1", "wal", "set-aside", dir, "--yes")
	if kept, _ := filepath.Glob(filepath.Join(dir, "*", "*.tmp")); len(kept) > 0 {
		t.Errorf("got %v, want no scratch file", kept)
	}
}

func TestCleanDeletesOnlyFormerFilesThatNoMemberAwaits(t *testing.T) {
	dir := makeStore(t)
	must(t, os.Mkdir(filepath.Join(dir, "old-but-mine"), 0o700))
	want := namesIn(t, dir)
	_, err := persist.KeepCopy(dir)
	must(t, err)
	want = slices.DeleteFunc(want, func(name string) bool { return filepath.Ext(name) == ".spare" })
	timed(t, exitOK, "Nothing has been changed", "wal", "clean", dir)
	must(t, os.WriteFile(filepath.Join(dir, persist.RepairedFile), nil, 0o600))
	timed(t, exitFailed, "may not have its data back", "wal", "clean", dir, "--yes")
	timed(t, exitOK, "old-1", "wal", "clean", dir, "--yes", "--force")
	timed(t, exitOK, "no former files", "wal", "clean", dir, "--yes")
	if got := namesIn(t, dir); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestOnlyASuccessfulBackupDisplacesAnOlderOne(t *testing.T) {
	simulate(t, func(t *testing.T) {
		o, dir := raftactor.Options{Address: freeAddress(t)}, filepath.Join(t.TempDir(), "all")
		propose(t, foundList(t, o), "a")
		backUp := func(code int, at string) (name string) {
			time.Sleep(time.Minute)
			name = time.Now().UTC().Format(backupTimeLayout)
			timed(t, code, "", "backup", "--all", dir, "--keep", "2", "--insecure", "--at", at)
			return name
		}
		first, second := backUp(exitOK, o.Address), backUp(exitOK, o.Address)
		must(t, os.Mkdir(filepath.Join(dir, "monday"), 0o700))
		for range 4 {
			backUp(exitFailed, o.Address+","+freeAddress(t))
		}
		if got := namesIn(t, dir); len(got) != 5 || got[0] != first || got[1] != second {
			t.Errorf("got %v, want %s, %s, two incomplete ones and monday", got, first, second)
		}
		third, fourth := backUp(exitOK, o.Address), backUp(exitOK, o.Address)
		if got, want := namesIn(t, dir), []string{third, fourth, "monday"}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		timed(t, exitOK, "", "verify", filepath.Join(dir, fourth))
		timed(t, exitUsage, "at least 1", "backup", "--all", dir, "--keep=0", "--at", o.Address)
	})
}
