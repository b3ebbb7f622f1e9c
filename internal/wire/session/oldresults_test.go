package session

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"example.com/raftactor/node"
)

const secret = "ann@example.com"

// applyAt applies a command with the result secret, unless the table suppresses it.
func (t *Table) applyAt(index node.Index, id CommandID) (isApplied bool) {
	verdict, _ := t.Check(&id)
	if verdict == Apply {
		t.SetResult(&id, Result{Index: index, Term: node.Term(index) << 6, Data: []byte(secret)})
	}
	return verdict == Apply
}

func TestOnlyAnIdleSessionLosesItsResults(t *testing.T) {
	var table Table
	table.openByEntry(1, 10, BytesMaxDefault)
	table.openByEntry(2, 10, BytesMaxDefault)
	idle, busy, start := CommandID{1, 1, 1}, CommandID{2, 1, 1}, int64(1000*time.Hour)
	table.applyAt(3, idle)
	table.applyAt(4, busy)
	table.DropOldResults(4, start)
	table.applyAt(5, CommandID{2, 2, 1})
	hasResult := func(id CommandID) bool {
		_, r := table.Check(&id)
		return string(r.Data) == secret
	}
	if table.DropOldResults(5, start+int64(resultLife)-1); !hasResult(idle) {
		t.Error("the idle session has lost its result too early")
	}
	if table.DropOldResults(6, start+int64(resultLife)); hasResult(idle) || !hasResult(busy) {
		t.Errorf("got results: idle %t, busy %t", hasResult(idle), hasResult(busy))
	}
}

func TestATableWithoutResultsSuppressesTheSameCommands(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		whole, bare := &Table{}, &Table{}
		for id := range uint64(3) {
			whole.openByEntry(id+1, 10, BytesMaxDefault)
			bare.openByEntry(id+1, 10, BytesMaxDefault)
		}
		for index := node.Index(1); index < 60; index++ {
			id := CommandID{Session: rapid.Uint64Range(1, 3).Draw(t, "session")}
			id.Sequence = rapid.Uint64Range(1, 12).Draw(t, "sequence")
			id.Lowest = rapid.Uint64Range(1, id.Sequence).Draw(t, "lowest")
			if got, want := bare.applyAt(index, id), whole.applyAt(index, id); got != want {
				t.Fatalf("%v: got applied %t, want %t", id, got, want)
			}
			switch rapid.IntRange(0, 5).Draw(t, "drop") {
			case 0:
				bare = throughHeader(t, bare, WithoutResults)
			case 1:
				bare = throughHeader(t, bare, WithBlankResults)
			case 2, 3:
				bare.DropOldResults(index, int64(index)*int64(resultLife))
			}
		}
	})
}

// throughHeader returns the table that a member restores from a header without results.
func throughHeader(t *rapid.T, table *Table, remove func([]byte) ([]byte, error)) *Table {
	header, err := remove(EncodeHeader(table))
	if err != nil || bytes.Contains(header, []byte(secret)) {
		t.Fatalf("got %q, %v, want no result", header, err)
	}
	restored, _, err := ReadHeader(bytes.NewReader(header), int64(len(header)))
	if err != nil {
		t.Fatal(err)
	}
	for e := restored.byUse.Front(); e != nil; e = e.Next() {
		if results := e.Value.(*session).results; slices.ContainsFunc(results, isKnown) {
			t.Fatalf("got %v, want only lost results", results)
		}
	}
	return restored
}

func isKnown(r Result) bool { return r.Term != TermLost }
