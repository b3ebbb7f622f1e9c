package feedtest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
)

func TestReplacingAllMembersErasesTheHistory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		f.propose(100, 10)
		f.snapshot(0, 1, 2)
		for k, p := range f.processes {
			f.checkWhole()
			f.stop(k)
			if err := os.RemoveAll(p.Options.Dir); err != nil {
				t.Fatal(err)
			}
			f.start(k)
			f.await(k)
			time.Sleep(30 * time.Second)
		}
		if err := f.follow(f.client, "", 0); !errors.Is(err, raft.ErrCompacted) {
			t.Errorf("got %v, want a gap", err)
		}
	})
}

func TestANegativeSizeDeletesTheFiles(t *testing.T) {
	run(t, 1, nil, func(t *testing.T, f *fleet) {
		f.snapshot(0)
		before, _ := f.files(0)
		f.stop(0)
		f.processes[0].Options.HistoryBytes = -1
		f.start(0)
		f.propose(1000, 500)
		f.snapshot(0)
		if after, _ := f.files(0); len(before) == 0 || len(after) > 0 {
			t.Errorf("files before: %v, after: %v", before, after)
		}
	})
}

func TestTheFilesOfADeletedGroupGo(t *testing.T) {
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		f.propose(20, 100_000)
		f.snapshot(0, 1, 2)
		f.propose(20, 100_000)
		check(t, f.members[0].Delete(f.within(time.Minute)))
		time.Sleep(10 * time.Second)
		for k := range f.members {
			if paths, _ := f.files(k); len(paths) > 0 {
				t.Errorf("member %d: got %v", k+1, paths)
			}
		}
	})
}

func TestCleanDeletesTheHistoryThatWasSetAside(t *testing.T) {
	run(t, 1, nil, func(t *testing.T, f *fleet) {
		dir := f.processes[0].Options.Dir
		f.snapshot(0)
		backup := f.backUp()
		f.stop(0)
		f.ctl("wal", "set-aside", dir, "--yes")
		f.ctl("restore", "--all", backup, dir)
		f.start(0)
		f.await(0)
		if paths, _ := historyIn(filepath.Join(dir, "aside-1")); len(paths) == 0 {
			t.Fatal("no history was set aside")
		}
		f.ctl("wal", "clean", dir, "--yes")
		if _, err := os.Stat(filepath.Join(dir, "aside-1")); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("got %v, want no directory", err)
		}
	})
}
