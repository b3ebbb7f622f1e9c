package ordered

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/codec/schema"
)

func attachNothing(schema.Collection) {}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAFewSharedEntriesLeaveTheTreeFrozen(t *testing.T) {
	b := newBank(100)
	b.tree().Set(2, b.account(1))
	b.Tags = b.account(3).Tags
	for round := range 3 { // later scans omit the untouched entries
		want, err := codec.Hash(b, attachNothing)()
		check(t, err)
		image, err := codec.Settings{}.Capture(b, codec.OriginNew, attachNothing)
		check(t, err)
		if b.tree().views.Load() == nil {
			t.Fatal("commands have waited for the whole tree")
		}
		sum := codec.Hash(b, attachNothing)
		b.account(1).Balance++
		b.account(4).Balance++
		b.Tags["a"]++
		if b.account(1) != b.account(2) || !b.sharesTagsWith(3) {
			t.Error("a command has split a shared entry")
		}

		var data bytes.Buffer
		_, err = image.WriteTo(&data)
		check(t, err)
		check(t, image.Verify(io.Discard))
		image.Release()
		got := new(bank)
		_, err = codec.Settings{}.Decode(&data, got, false)
		check(t, err)
		if got.account(1) != got.account(2) || !got.sharesTagsWith(3) || got.tree().Len() != 100 ||
			got.account(2).Balance != round || got.account(4).Balance != round ||
			got.Tags["a"] != round+1 {
			t.Errorf("snapshot %d has the wrong sharing or a later write", round)
		}
		got.tree().Set(2, &account{round, map[string]int{"a": 1}})
		got.Tags = map[string]int{"a": round + 1}
		unshared, err := codec.Hash(got, attachNothing)()
		check(t, err)
		if during, err := sum(); err != nil || during != want || unshared != want {
			t.Errorf("got the hashes %x and %x, and %v, want %x", during, unshared, err, want)
		}
	}
}

func TestAHashDuringASnapshotSplitsNoEntry(t *testing.T) {
	for name, disturb := range map[string]func(*bank){
		"pinned":         func(*bank) {},
		"hashed at once": func(b *bank) { b.Balance = &b.account(5).Balance },
	} {
		b := newBank(100)
		image, err := codec.Settings{}.Capture(b, codec.OriginNew, attachNothing)
		check(t, err)
		b.tree().Set(2, b.account(1))
		disturb(b)
		_, err = codec.Hash(b, attachNothing)()
		check(t, err)
		if b.account(1) != b.account(2) {
			t.Errorf("%s: the entries were split", name)
		}
		image.Release()
	}
}

func TestSharedEntriesMayReferToALargeValue(t *testing.T) {
	b := newBank(100)
	b.Tags = map[string]int{strings.Repeat("a", 1<<18): 1}
	for key := 0; key < 100; key += 2 {
		b.account(key).Tags = b.Tags
	}
	got, err := b.restoredCopy()
	check(t, err)
	for key := range 100 {
		if got.sharesTagsWith(key) != (key%2 == 0) {
			t.Errorf("entry %d has the wrong sharing", key)
		}
	}
}
