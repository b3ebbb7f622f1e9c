package raftctl

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// A recovery's plan gives these reasons for a group that it skips.
const (
	deletedGroup = "skipped: the group was deleted"
	leftGroup    = "skipped: the member has left; if the group is lost, too, restore a backup " +
		"with the --id of the process"
)

// addEmptyMember adds a member without entries, or with only that of the founders, to a store.
func addEmptyMember(t *testing.T, dir, group string, id node.ID, isFounder bool) {
	t.Helper()
	must(t, rescue.CreateMember(dir, group, id, func(m node.Storage) error {
		if !isFounder {
			return m.Log().SetHardState(node.HardState{Term: 1})
		}
		return m.Log().Append([]node.Entry{
			{Index: 1, Term: 1, Kind: node.EntryConfiguration, Data: node.Voters(1, 2, 3).Encode()},
		})
	}))
}

// repairedStore returns stopped processes. The first one has lost the group g0001 in a repair.
func repairedStore(t *testing.T) (hosts []*tenantHost, dir string) {
	hosts = startTenantHosts(t, onDisk(t))
	must(t, hosts[0].values["g0001"].Snapshot(withDeadline(t)))
	for _, h := range hosts {
		h.stop()
	}
	dir = hosts[0].options.Dir
	files, _ := filepath.Glob(filepath.Join(dir, "snapshots", "g0001-*.snap"))
	must(t, os.WriteFile(files[0], []byte("damaged"), 0o600))
	expectOutput(t, exitOK, "from nothing: g0001/1", "wal", "repair", dir, "--yes")
	return hosts, dir
}

func TestTheAdviceForAGroupThatARepairHasDroppedBringsItBack(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, wasStarted := range []bool{false, true} {
		simulateAs(t, fmt.Sprint("started=", wasStarted), func(t *testing.T) {
			hosts, dir := repairedStore(t)
			former := filepath.Join(dir, "old-1")
			expectOutput(t, exitOK, former+" has the group \"g0001\"", "groups", "stored", dir)
			if wasStarted {
				hosts[0].start(tenantNames()...)
				hosts[0].stop()
			}
			advice := fmt.Sprintf("recover %s --group g0001 --into %s", former, dir)
			expectOutput(t, exitFailed, "--into", "recover", dir, "--group", "g0001")
			expectOutput(t, exitFailed, "To recover: 2 of 3 groups", "recover", "--all", dir)
			expectOutput(t, exitFailed, advice, "recover", "--all", dir, "--yes")
			out := timed(t, exitOK, "the only member", append(strings.Fields(advice), "--yes")...)
			if strings.Contains(out, "lacks") {
				t.Errorf("got %s, want no missing group", out)
			}
			hosts[0].start(tenantNames()...)
			hosts[0].expectTotals(0, 7)
		})
	}
}

func TestRecoveringAllGroupsFailsForOneWithoutEntries(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, isFounder := range []bool{false, true} {
		dir, backup := t.TempDir(), filepath.Join(t.TempDir(), "backup")
		must(t, os.WriteFile(backup, smallBackup(t), 0o600))
		addEmptyMember(t, dir, "a", 2, isFounder)
		must(t, os.CopyFS(filepath.Join(dir, "other"), os.DirFS(writeLog(t, "2a+"))))
		args := []string{"recover", "--all", dir, filepath.Join(dir, "other")}
		expectOutput(t, exitFailed, "To recover: 1 of 2 groups", args...)
		expectOutput(t, exitFailed, "restore a backup", append(args, "--yes")...)
		expectOutput(t, exitOK, "is restored", "restore", backup, dir)
		if members := membersOf(t, dir); len(members) != 1 || members["a/1"].Snapshot == 0 {
			t.Errorf("got %v, want only the restored member", members)
		}
	}
}

func TestRecoveringAllGroupsTellsAnEmptiedProcessWhereToJoin(t *testing.T) {
	expectOutput(t, exitOK, "the program has to repeat that call", "recover", "--all", "--force",
		"--yes", makeMember(t, 1, 7, 4, 3), makeMember(t, 2, 7, 4, 3))
}

func TestRecoveringAllGroupsNamesOneThatTheMemberHasLeft(t *testing.T) {
	dir := makeMember(t, 1, 7, 4, 3)
	must(t, tombstone.Write(dir, "left", tombstone.List{{Group: 8, HasLeft: true}}))
	must(t, tombstone.Write(dir, "deleted", tombstone.List{{Group: 9}}))
	addEmptyMember(t, dir, "left", 1, false) // its program has opened it again
	expectOutput(t, exitOK, "To recover: 2 of 3 groups", "recover", "--all", dir)
	expectOutput(t, exitOK, leftGroup, "recover", "--all", dir)
	expectOutput(t, exitOK, leftGroup, "recover", "--all", dir, "--into", t.TempDir())
}

func TestRecoveringNamesNewerEntriesInTheFormerFilesOfARepair(t *testing.T) {
	lagging, repaired := writeLog(t, "2a 3a"), writeLog(t, "2a 3a 4a 5a+")
	damageEntry(t, repaired, "2a")
	expectOutput(t, exitOK, "", "wal", "repair", repaired, "-yes")
	want := filepath.Join(repaired, "old-1") + " has newer entries, up to 5"
	expectOutput(t, exitOK, want, "recover", "--all", lagging, repaired)

	// The repaired member has got only a part of the log again.
	for _, name := range []string{"old-1", persist.RepairedFile} {
		must(t, os.Rename(filepath.Join(repaired, name), filepath.Join(lagging, name)))
	}
	expectOutput(t, exitOK, "old-1 has newer entries, up to 5", "recover", "--group", "g", lagging)
}

func TestRecoveringOneGroupNamesTheOthers(t *testing.T) {
	dir, into := makeMember(t, 1, 7, 4, 3), t.TempDir()
	expectOutput(t, exitOK, "1 other group, which this command does not recover: b",
		"recover", dir, "--group", "a")
	expectOutput(t, exitOK, into+" lacks 1 other group of these directories: b",
		"recover", dir, "--group", "a", "--into", into, "--yes")
	out := timed(t, exitOK, "", "recover", dir, "--group", "b", "--into", into, "--yes")
	if strings.Contains(out, "lacks") {
		t.Errorf("got %s, want no missing group", out)
	}
}

func TestThePlanForAllGroupsHasTheLastTerm(t *testing.T) {
	out := timed(t, exitOK, "LAST INDEX LAST TERM", "recover", "--all", makeMember(t, 1, 7, 4, 9))
	if want := "a 1 of 3 9 4 8"; !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
		t.Errorf("got %s, want %q", out, want)
	}
}

func onDisk(t *testing.T) func(int, *raftactor.Options) {
	return func(_ int, o *raftactor.Options) { o.Dir, o.Insecure = t.TempDir(), true }
}

// An inspection misses a member whose name is damaged in the log. Its snapshot still has the name.
func TestSalvagingOneGroupNamesAnotherWithADamagedRecord(t *testing.T) {
	dir, backup := writeLog(t, "2a 3a 4a+"), filepath.Join(t.TempDir(), "backup")
	must(t, os.WriteFile(backup, smallBackup(t), 0o600))
	expectOutput(t, exitOK, "", "restore", backup, dir)
	must(t, persist.Salvage(dir, func() {}, func(r *persist.RecordInfo) error {
		if r.Member.Group != "a" {
			return nil
		}
		f, err := os.OpenFile(filepath.Join(dir, r.File), os.O_WRONLY, 0)
		must(t, err)
		defer f.Close()
		_, err = f.WriteAt([]byte("sixteen bad byte"), r.Offset)
		return err
	}))
	expectOutput(t, exitOK, "lacks 1 other group of these directories: a",
		"recover", dir, "--group", "g", "--into", t.TempDir())
}
