package raftctl

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// unpackGolden returns a copy of a directory in an archive of golden files.
func unpackGolden(t *testing.T, archive, dir string) string {
	t.Helper()
	r, err := zip.OpenReader("../../persist/testdata/" + archive)
	must(t, err)
	defer r.Close()
	files, err := fs.Sub(r, dir)
	must(t, err)
	copied := t.TempDir()
	must(t, os.CopyFS(copied, files))
	return copied
}

// goldenSessions are those in value.zip, one for each run of its program. A run has added ten
// items, and then one in its session. The snapshot and the backup are from the end of the first.
var goldenSessions = []struct {
	id, index uint64
	result    string
}{{8466221834083831435, 18, "\x0011"}, {2315351086098257184, 33, "\x0022"}}

// expectGoldenValue checks that a directory has the items and the sessions of so many runs.
func expectGoldenValue(t *testing.T, dir string, runs int) {
	t.Helper()
	system := newSystem()
	v, err := raftactor.Open(system, "list", raftactor.Options{Dir: dir, Version: 1},
		func(s *[]string, item string) (int, error) {
			if item == "" {
				return 0, fs.ErrInvalid
			}
			return add(s, item)
		})
	must(t, err)
	defer func() { must(t, v.Close(withDeadline(t))) }()
	propose(t, v, "new")
	var want []string
	for run, session := range goldenSessions[:runs] {
		for i := range 10 {
			want = append(want, fmt.Sprint("item ", 10*run+i+1))
		}
		want = append(want, fmt.Sprint("once ", run+1))
		reply, err := system.Root.RequestFuture(v.PID(), &raft.Propose{
			Command: []byte(`"twice"`), Session: session.id, Sequence: 1, LowestUnanswered: 1,
		}, time.Minute).Result()
		must(t, err)
		done, _ := reply.(*raft.Proposed)
		if done.GetIndex() != session.index || string(done.GetResult()) != session.result {
			t.Errorf("a repeated command: got %v, want %+v", reply, session)
		}
	}
	expectList(t, v, append(want, "new")...)
}

func TestTheGoldenValueIsReadWhole(t *testing.T) {
	sampletest.SkipIfQuick(t)
	dir := unpackGolden(t, "22dacac/value.zip", ".")
	store := filepath.Join(dir, "store")
	snapshot := filepath.Join(store, "snapshots", membersOf(t, store)["list/1"].SnapshotFile)
	for _, file := range []string{filepath.Join(dir, "backup"), snapshot} {
		restored := t.TempDir()
		expectOutput(t, exitOK, "as of index 18", "restore", file, restored)
		expectGoldenValue(t, restored, 1)
	}
	expectOutput(t, exitOK, "sound", "wal", "verify", store)
	expectGoldenValue(t, store, 2)
}

// earlyMembers returns the stores of two members of the group "journal" from 4b782e1.
func earlyMembers(t *testing.T) (first, second string) {
	t.Helper()
	dir := unpackGolden(t, "4b782e1/groups.zip", "sessions-snapshots-unclosed")
	return filepath.Join(dir, "1"), filepath.Join(dir, "2")
}

// lastCommands returns the 30 commands that the group has accepted after its snapshots.
func lastCommands(t *testing.T, dir string) (commands []string) {
	t.Helper()
	found, err := persist.Dump(dir, func(r *persist.RecordInfo) error {
		if r.Entry.Kind == node.EntryCommand {
			commands = append(commands, string(r.Entry.Data))
		}
		return nil
	})
	must(t, err)
	if !found.OK() || len(commands) < 30 || found.Members[0].Snapshot == 0 {
		t.Fatalf("got %d commands in %+v, want a snapshot and 30", len(commands), found)
	}
	return commands[len(commands)-30:]
}

func TestLookingAtAnEarlyStoreChangesNothing(t *testing.T) {
	simulate(t, func(t *testing.T) { // a recovery may dial the stored addresses
		dir, _ := earlyMembers(t)
		before := snapshotOf(t, dir)
		expectOutput(t, exitOK, "member journal/1", "wal", "ls", dir)
		expectOutput(t, exitOK, "command once", "wal", "dump", "--commands", dir)
		expectOutput(t, exitOK, "sound", "wal", "verify", dir)
		expectOutput(t, exitOK, "is not corrupted", "wal", "repair", "--yes", dir)
		expectOutput(t, exitOK, "unknown", "recover", "--group", "journal", dir)
		if snapshotOf(t, dir) != before {
			t.Error("the store has changed")
		}
	})
}

func TestRecoveryOfAnEarlyStore(t *testing.T) {
	simulate(t, func(t *testing.T) { // a recovery may dial the stored addresses
		dir, _ := earlyMembers(t)
		want := lastCommands(t, dir)
		expectOutput(t, exitOK, "only member", "recover", "--group", "journal", "--yes", dir)
		for _, dir := range []string{dir, filepath.Join(dir, "old-1")} {
			if !slices.Equal(lastCommands(t, dir), want) {
				t.Errorf("%s has other commands", dir)
			}
		}
	})
}

func TestSalvageCombinesEarlyAndMigratedStores(t *testing.T) {
	early, migrated := earlyMembers(t)
	want, into := lastCommands(t, early), t.TempDir()
	must(t, rescue.WithStore(migrated, func(*persist.Store) error { return nil }))
	damageEntry(t, early, want[10])
	expectOutput(t, exitFailed, "corrupted", "wal", "verify", early)
	args := []string{"recover", "--group", "journal", "--into", into, early}
	expectOutput(t, exitOK, "LOST", args...)
	expectOutput(t, exitOK, "only member", append(args, migrated, "--yes")...)
	if !slices.Equal(lastCommands(t, into), want) {
		t.Error("the new group has other commands")
	}
}
