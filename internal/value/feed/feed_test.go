package feed

import (
	"errors"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

func TestOnlyTheSlowReaderEnds(t *testing.T) {
	f := New(100 * itemBytes)
	slow, quick := f.NewReader(), f.NewReader()
	slow.Start()
	quick.Start()
	for index := range node.Index(120) {
		f.Append(Item{Command: machine.Command{Index: index}})
		if got, err := quick.Next(t.Context()); got.Command.Index != index || err != nil {
			t.Fatalf("got %d, %v, want %d", got.Command.Index, err, index)
		}
		if index == 99 {
			if got, err := slow.Next(t.Context()); got.Command.Index != 0 || err != nil {
				t.Fatalf("within the limit: got %d, %v, want 0", got.Command.Index, err)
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
	f.Append(Item{Command: machine.Command{Index: 1}})
	f.Skip()
	f.Append(Item{Command: machine.Command{Index: 9}})
	if _, err := started.Next(t.Context()); !errors.Is(err, ErrRestored) {
		t.Errorf("got %v, want %v", err, ErrRestored)
	}
	if got, err := waiting.Next(t.Context()); got.Command.Index != 9 || err != nil {
		t.Errorf("got %d, %v, want 9", got.Command.Index, err)
	}
}

func TestStartReturnsTheLastSkippedItem(t *testing.T) {
	f := New(1 << 20)
	early := f.NewReader()
	f.Append(Item{Command: machine.Command{Index: 7}})
	late := f.NewReader()
	f.Skip()
	f.Append(Item{Command: machine.Command{Index: 9}})
	if a, b := early.Start().Index, late.Start().Index; a != 7 || b != 0 {
		t.Errorf("got %d and %d, want 7 and 0", a, b)
	}
}
