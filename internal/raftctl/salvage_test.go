package raftctl

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// expectOutput runs a command, and checks its exit code and a part of its output.
func expectOutput(t *testing.T, code int, want string, args ...string) {
	t.Helper()
	if got, out, errs := ctl(args...); got != code || !strings.Contains(out+errs, want) {
		t.Fatalf("%v: got code %d and\n%s%s\nwant code %d and %q", args, got, out, errs, code, want)
	}
}

// awaitOutput repeats a command until its output has a text, and returns the exit code.
func awaitOutput(t *testing.T, want string, args ...string) int {
	t.Helper()
	for ctx := withDeadline(t); ; time.Sleep(10 * time.Millisecond) {
		code, out, errs := ctl(args...)
		if strings.Contains(out+errs, want) {
			return code
		}
		if ctx.Err() != nil {
			t.Fatalf("%v: got\n%s%s\nwant %q", args, out, errs, want)
		}
	}
}

// damageEntry damages the batches with a command.
func damageEntry(t *testing.T, dir, command string) {
	t.Helper()
	must(t, persist.Salvage(dir, func() {}, func(r *persist.RecordInfo) error {
		if !bytes.Contains(r.Entry.Data, []byte(command)) {
			return nil
		}
		f, err := os.OpenFile(filepath.Join(dir, r.File), os.O_WRONLY, 0)
		must(t, err)
		defer f.Close()
		_, err = f.WriteAt([]byte("sixteen bad byte"), r.Offset)
		return err
	}))
}

// All logs are damaged, at different entries. No command is lost, also after a repair.
func TestSalvageOfThreeDamagedLogs(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		members, options := openGroup(t)
		var items []string
		for i := range 4 {
			items = append(items, fmt.Sprint("item", i))
			propose(t, members[1], items[i])
			for id := range members { // so that each item has a batch of its own
				awaitOutput(t, items[i], "wal", "dump", options(id).Dir, "-commands")
			}
		}
		for id, m := range members {
			must(t, m.Close(t.Context()))
			damageEntry(t, options(id).Dir, items[id-1])
		}
		expectOutput(t, exitFailed, "--into", "recover", options(1).Dir, "-group", "list")
		former, into := filepath.Join(options(2).Dir, "old-1"), t.TempDir()
		expectOutput(t, exitOK, "raftctl recover "+former, "wal", "repair", options(2).Dir, "-yes")
		expectOutput(t, exitOK, "Member 2 in", "recover", former, options(1).Dir, options(3).Dir,
			"-group", "list", "-into", into, "-yes")
		address := freeAddress(t)
		expectList(t, openList(t, raftactor.Options{ID: 2, Dir: into, Address: address}), items...)
		joined := openList(t, raftactor.Options{
			ID: 4, Join: address, Address: freeAddress(t),
		})
		expectList(t, joined, items...)
	})
}

// No other member has the data, so the loss of one small file must not be that of the group.
func TestSalvageNeedsNoEndFile(t *testing.T) {
	simulate(t, func(t *testing.T) {
		dir, into := t.TempDir(), t.TempDir()
		lone := foundList(t, raftactor.Options{Dir: dir, Address: freeAddress(t)})
		propose(t, lone, "kept")
		must(t, lone.Close(t.Context()))
		must(t, os.Remove(filepath.Join(dir, "0000000000000000.end")))
		expectOutput(t, exitFailed, "--into", "recover", dir, "-group", "list")
		expectOutput(t, exitOK, "Member 1 in", "recover", dir, "-group", "list",
			"-into", into, "-yes")
		expectList(t, openList(t, raftactor.Options{Dir: into, Address: freeAddress(t)}), "kept")
	})
}

// The log of a restored group has no entry before the first one of a new term.
func TestSalvageContinuesASnapshot(t *testing.T) {
	simulate(t, func(t *testing.T) {
		file, dir, into := filepath.Join(t.TempDir(), "backup"), t.TempDir(), t.TempDir()
		v, backup := foundList(t, raftactor.Options{Address: freeAddress(t)}), &bytes.Buffer{}
		propose(t, v, "first")
		must(t, v.Backup(withDeadline(t), backup))
		must(t, v.Close(t.Context()))
		must(t, os.WriteFile(file, backup.Bytes(), 0o600))
		expectOutput(t, exitOK, "", "restore", file, dir)
		v = openList(t, raftactor.Options{Dir: dir, Address: freeAddress(t)})
		propose(t, v, "second", "third", "fourth")
		must(t, v.Close(t.Context()))
		damageEntry(t, dir, "third")
		expectOutput(t, exitOK, "are LOST", "recover", dir, "-group", "list", "-into", into, "-yes")
		v = openList(t, raftactor.Options{Dir: into, Address: freeAddress(t)})
		expectList(t, v, "first", "second")
	})
}

// writeLog makes a store with a batch for each word. "3b" is entry 3 of term b, which replaces the
// entries from 3 on. With "+" it is committed, and with "!" damaged.
func writeLog(t *testing.T, words string) string {
	dir := t.TempDir()
	must(t, rescue.CreateMember(dir, "g", 1, func(m node.Storage) error {
		log := m.Log()
		must(t, log.Append([]node.Entry{
			{Index: 1, Term: 1, Kind: node.EntryConfiguration, Data: node.Voters(1, 2).Encode()},
		}))
		for word := range strings.FieldsSeq(words) {
			must(t, rescue.Commit(m))
			e := node.Entry{
				Index: node.Index(word[0] - '0'), Term: node.Term(word[1]),
				Kind: node.EntryCommand, Data: []byte(strings.TrimSuffix(word, "+")),
			}
			if e.Index <= log.LastIndex() {
				must(t, log.Truncate(e.Index))
			}
			must(t, log.Append([]node.Entry{e}))
			if strings.HasSuffix(word, "+") {
				log.SetCommit(e.Index)
			}
		}
		return nil
	}))
	damageEntry(t, dir, "!")
	return dir
}

func TestSalvageRespectsTerms(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, test := range []struct{ name, logs, want, text string }{
		{"hole in all", "2a 3a! 4a, 2a 3a! 4a 5a", "2a", "3 to 5 are LOST"},
		{"damaged truncation", "2a 3a 4a 3b! 4b, 2a 3b", "2a3b4b", "after 4 are missing"},
		{"older term wins", "2b, 2a 3c", "2a3c", "after 3 are missing"},
		{"replaced entry", "2a+ 3a 3b! 4b", "2a", "3 to 4 are LOST"},
	} {
		into, got := t.TempDir(), ""
		args := []string{"recover", "-group", "g", "-into", into, "-yes"}
		for words := range strings.SplitSeq(test.logs, ",") {
			args = append(args, writeLog(t, words))
		}
		expectOutput(t, exitOK, test.text, args...)
		_, err := persist.Dump(into, func(r *persist.RecordInfo) error {
			if r.Entry.Kind == node.EntryCommand {
				got += string(r.Entry.Data)
			}
			return nil
		})
		if got != test.want || err != nil {
			t.Errorf("%s: got %s, %v, want %s", test.name, got, err, test.want)
		}
		expectOutput(t, exitFailed, "not empty", args...)
	}
	expectOutput(t, exitFailed, "different groups", "recover", makeMember(t, 1, 7, 4, 3),
		makeMember(t, 2, 8, 4, 3), "-group", "a", "-into", t.TempDir())
}

// The newest entries are only in the former files of a repaired directory.
func TestSalvageReadsTheFormerFilesOfARepair(t *testing.T) {
	sampletest.SkipIfQuick(t)
	lagging, repaired := writeLog(t, "2a 3a"), writeLog(t, "2a 3a 4a 5a+")
	damageEntry(t, repaired, "2a")
	expectOutput(t, exitOK, "", "wal", "repair", repaired, "-yes")
	expectOutput(t, exitOK, "Entries up to 5 are intact", "recover", lagging, repaired,
		"-group", "g", "-into", t.TempDir())
	expectOutput(t, exitFailed, "they have the groups: g", "recover", lagging,
		"-group", "typo", "-into", t.TempDir())
}
