package raftctl

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/persist"
)

const goldenDir = "../../persist/testdata/"

// eachGoldenPath visits the directories of stores, and the backups, in all golden data. name begins
// with the archive.
func eachGoldenPath(t *testing.T, visit func(name, path string, isStore bool)) {
	var walk func(root, prefix string)
	walk = func(root, prefix string) {
		must(t, fs.WalkDir(os.DirFS(root), ".", func(name string, e fs.DirEntry, err error) error {
			path := filepath.Join(root, name)
			segments, _ := filepath.Glob(filepath.Join(path, "*.wal"))
			switch {
			case len(segments) > 0:
				visit(prefix+name, path, true)
			case strings.HasSuffix(name, ".zip"):
				walk(unpackGolden(t, name, "."), name+"/")
			case strings.HasSuffix(name, "backup") && !e.IsDir():
				visit(prefix+name, path, false)
			}
			return err
		}))
	}
	walk(goldenDir, "")
}

// hasNoRaftActor reports whether the tests of package persist have written a store. Its entries and
// snapshots are arbitrary bytes.
func hasNoRaftActor(name string) bool {
	return strings.Contains(name, "golden-v") || strings.HasPrefix(name, "4b782e1/stores.zip")
}

func TestShowAndLogReadAllGoldenData(t *testing.T) {
	sampletest.SkipIfQuick(t)
	states, others, commands := 0, 0, 0
	show := func(name string, args ...string) {
		code, out, notes := ctl(append(args, "--raw")...)
		if code != exitOK {
			t.Errorf("%s: got %s", name, notes)
		}
		raw := out
		switch code, out, notes = ctl(args...); {
		case code == exitOK && json.Valid([]byte(out)):
			states++
		case out == "" && strings.Contains(notes, "--raw") && !json.Valid([]byte(raw)):
			others++
		default:
			t.Errorf("%s: got code %d and\n%.200s\n%s", name, code, out, notes)
		}
	}
	eachGoldenPath(t, func(name, path string, isStore bool) {
		if !isStore {
			show(name, "show", path)
			expectOutput(t, exitFailed, "is a backup, which has no commands", "log", path)
			return
		}
		members, err := persist.ReadMembers(path)
		must(t, err)
		for _, m := range members {
			code, out, notes := ctl("log", path, "--group", m.Group, "--json")
			if hasNoRaftActor(name) {
				expectOutput(t, exitFailed, "raftctl: ", "show", path, "--group", m.Group)
				continue
			}
			if code != exitOK {
				t.Errorf("%s, %s: got %s", name, m.Group, notes)
			}
			commands += expectAscending(t, name, out)
			if m.Snapshot == 0 {
				expectOutput(t, exitFailed, "has no snapshot", "show", path, "--group", m.Group)
			} else {
				show(name, "show", path, "--group", m.Group)
			}
		}
	})
	if t.Logf("%d states, %d others, %d commands", states, others, commands); states < 30 ||
		others < 30 || commands < 1000 {
		t.Error("too little golden data was found")
	}
}

// expectAscending checks the output of log --json, and returns the number of its commands.
func expectAscending(t *testing.T, name, lines string) int {
	t.Helper()
	var indices []uint64
	for line := range strings.Lines(lines) {
		var c struct{ Index uint64 }
		must(t, json.Unmarshal([]byte(line), &c))
		indices = append(indices, c.Index)
	}
	if !slices.IsSorted(indices) || len(slices.Compact(indices)) != len(indices) {
		t.Errorf("%s: got the indices %v", name, indices)
	}
	return len(indices)
}

func TestShowAndLogGiveTheContentOfGoldenStores(t *testing.T) {
	lines := unpackGolden(t, "71bd5ad/remoting.zip", "1")
	expectPrinted(t, `["first","second"]`+"\n", "it lacks 1 later command ", "show", lines)
	expectOutput(t, exitOK, `Z bytes:"third"`, "log", lines)

	value := unpackGolden(t, "22dacac/value.zip", "store") // a run has 11 items and a refusal
	expectOutput(t, exitOK, `"item 10","once 1"]`, "show", value)
	expectOutput(t, exitOK, "it lacks 12 later commands in", "show", value)
	expectOutput(t, exitOK, `Z "once 2"`, "log", value, "--from", "33", "--to", "33")

	early, _ := earlyMembers(t)
	expectOutput(t, exitOK, ` - bytes:"once`, "log", early)

	imported := unpackGolden(t, "3265f50/imported.zip", "1")
	expectOutput(t, exitOK, `{"$ref":["`, "show", imported, "--group", "ladder")
}
