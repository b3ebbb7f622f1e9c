package store

import (
	"bytes"
	"strings"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
)

func apply(t *testing.T, to *Table, index raft.Index, command string) string {
	t.Helper()
	result, err := to.Apply(raft.Command{Index: index, Time: time.Unix(1, 0), Data: []byte(command)})
	if err != nil {
		t.Fatal(err)
	}
	return string(result)
}

func snapshotOf(t *testing.T, from *Table) string {
	t.Helper()
	view, _ := from.Snapshot()
	defer view.Release()
	var data bytes.Buffer
	if _, err := view.WriteTo(&data); err != nil {
		t.Fatal(err)
	}
	return data.String()
}

// The commands and the snapshot are spelled out, because they are stored data.
func TestATableIgnoresTheBatchesOfEarlierEpochs(t *testing.T) {
	const first, second = "\x00\x00\x00\x00\x00\x00\x00\x05", "\x00\x00\x00\x00\x00\x00\x00\x07"
	original := NewTable()
	for index, command := range []string{
		5: "begin", "write" + first + "\x02sa\x01A\x02sb\x01B",
		7: "begin", "write" + first + "\x02sc\x01C", "write" + second + "\x02sa\x00",
		"write" + second + "\x7fcut short", "unknown",
	} {
		apply(t, original, raft.Index(index), command)
	}
	const want = "\x01e\x08" + second + "\x02sb\x01B"
	restored := NewTable()
	if err := restored.Restore(strings.NewReader(snapshotOf(t, original))); err != nil {
		t.Fatal(err)
	}
	if got := snapshotOf(t, restored); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := restored.Counts(); got != original.Counts() || got.Grains != 1 {
		t.Errorf("got the counts %+v, want %+v with one grain", got, original.Counts())
	}
	if err := restored.Restore(strings.NewReader(want[:len(want)-1])); err == nil {
		t.Error("a snapshot that is cut short was restored")
	}
}

func TestTheResultOfAHoldChangesOnlyWithMail(t *testing.T) {
	held := NewTable()
	apply(t, held, 1, beginCommand)
	write := func(key string) string {
		apply(t, held, 2, writeCommand+number(1)+string(appendText(appendText(nil, key), number(9))))
		return apply(t, held, 3, "hold 1000")
	}
	before := apply(t, held, 3, "hold 0")
	if write(stateRow) != before || write(receivedRow+number(2)) == before {
		t.Error("want another result only after mail")
	}
}
