package feed

import (
	"errors"
	"testing"
)

func TestOnlyTheSlowReaderEnds(t *testing.T) {
	f := New(100 * itemBytes)
	slow, quick := f.NewReader(), f.NewReader()
	slow.Start()
	quick.Start()
	for index := range uint64(120) {
		f.Append(Item{Index: index})
		if got, err := quick.Next(t.Context()); got.Index != index || err != nil {
			t.Fatalf("got %d, %v, want %d", got.Index, err, index)
		}
		if index == 99 {
			if got, err := slow.Next(t.Context()); got.Index != 0 || err != nil {
				t.Fatalf("within the limit: got %d, %v, want 0", got.Index, err)
			}
		}
	}
	if _, err := slow.Next(t.Context()); !errors.Is(err, ErrTooSlow) {
		t.Errorf("got %v, want %v", err, ErrTooSlow)
	}
}

func TestASnapshotEndsStartedReaders(t *testing.T) {
	f := New(1 << 20)
	started, waiting := f.NewReader(), f.NewReader()
	started.Start()
	f.Append(Item{Index: 1})
	f.Skip()
	f.Append(Item{Index: 9})
	if _, err := started.Next(t.Context()); !errors.Is(err, ErrRestored) {
		t.Errorf("got %v, want %v", err, ErrRestored)
	}
	if got, err := waiting.Next(t.Context()); got.Index != 9 || err != nil {
		t.Errorf("got %d, %v, want 9", got.Index, err)
	}
}
