package feed

import (
	"errors"
	"testing"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/harness/bubbletest"
	"example.com/raftactor/node"
)

const mebibyte = 1 << 20

var largeResult = make([]byte, mebibyte-overheadBytes)

// fill appends the commands from first to last, of 1 MiB each.
func fill(r *Ring, first, last node.Index) {
	for index := first; index <= last; index++ {
		r.Append(hooks.Applied{Command: machine.Command{Index: index}, Result: largeResult})
	}
}

func expectFloor(t *testing.T, r *Ring, want node.Index) {
	t.Helper()
	if got, _ := r.Bounds(); got != want {
		t.Errorf("got the floor %d, want %d", got, want)
	}
}

func expectNext(t *testing.T, c *Cursor, want node.Index) {
	t.Helper()
	if next, err := c.Next(t.Context()); err != nil {
		t.Fatalf("got %v, want index %d", err, want)
	} else if got := next[0].Command.Index; got != want {
		t.Fatalf("got index %d, want %d", got, want)
	}
}

func expectGap(t *testing.T, c *Cursor, last node.Index, isSnapshot bool) {
	t.Helper()
	_, err := c.Next(t.Context())
	if gap, ok := errors.AsType[*Gap](err); !ok || gap.Index != last || gap.IsSnapshot != isSnapshot {
		t.Errorf("got %#v, want a gap up to %d", err, last)
	}
}

func TestARingWithoutCursorsKeepsOnlyItsHistory(t *testing.T) {
	for history, floor := range map[int]node.Index{0: 200, 10 * mebibyte: 189, 100 * mebibyte: 99} {
		r := New(history)
		fill(r, 1, 200)
		expectFloor(t, r, floor)
		r.Close()
		expectFloor(t, r, 200)
	}
}

func TestOnlyTheSlowCursorHasAGap(t *testing.T) {
	r := New(0)
	slow, quick := r.Open(), r.Open()
	for index := node.Index(1); index <= 70; index++ {
		fill(r, index, index)
		expectNext(t, quick, index)
		quick.Release(index)
	}
	expectGap(t, slow, 5, false)
}

func TestCommandsStayUntilTheyAreReleased(t *testing.T) {
	r := New(0)
	c := r.Open()
	for index := node.Index(1); index <= 20; index++ {
		fill(r, index, index)
		expectNext(t, c, index)
	}
	expectFloor(t, r, 0)
	c.Release(15)
	expectFloor(t, r, 14) // with the margin
}

func TestAClosedCursorLingers(t *testing.T) {
	bubbletest.Run(t, func(t *testing.T) {
		r := New(0)
		r.Open().Close()
		time.Sleep(Linger - time.Second)
		fill(r, 1, 10)
		expectFloor(t, r, 0)
		time.Sleep(2 * time.Second)
		expectFloor(t, r, 10)
	})
}

func TestASnapshotIsAGapOnlyForEarlierCursors(t *testing.T) {
	r := New(0)
	early, late := r.Open(), r.OpenAfter(8)
	fill(r, 1, 1)
	r.Skip(hooks.Position{Index: 8})
	fill(r, 11, 11)
	expectGap(t, early, 8, true)
	expectNext(t, late, 11)
}

func TestAMachineThatRebuildsItsStateRepeatsNoCommand(t *testing.T) {
	r := New(0)
	c := r.Open()
	fill(r, 1, 2)
	r.Skip(hooks.Position{})
	fill(r, 1, 3)
	for index := range node.Index(3) {
		expectNext(t, c, index+1)
	}
}

func TestTheMachineYieldsOnlyToACursorThatCanCatchUp(t *testing.T) {
	r := New(0)
	r.Open()
	for index := node.Index(1); index <= 70; index++ {
		got := r.Append(hooks.Applied{Command: machine.Command{Index: index}, Result: largeResult})
		if want := 2 < index && index <= 65; got != want {
			t.Errorf("%d MiB behind: got %v, want %v", index, got, want)
		}
	}
}

// Each eviction looks at all cursors, while the machine waits.
func TestManyClosedCursorsLingerAsFew(t *testing.T) {
	bubbletest.Run(t, func(t *testing.T) {
		r := New(0)
		for range 2500 {
			r.OpenAfter(8).Close()
			time.Sleep(time.Millisecond)
		}
		r.OpenAfter(4).Close()
		r.mu.Lock()
		if got := len(r.cursors); got != 3 {
			t.Errorf("got %d cursors, want 3", got)
		}
		r.mu.Unlock()
		time.Sleep(Linger - time.Millisecond)
		fill(r, 1, 10)
		expectFloor(t, r, 3) // with the margin
		time.Sleep(time.Second)
		expectFloor(t, r, 10)
	})
}

func ringsOfOneBudget(count int) (rings []*Ring, b *Budget) {
	b = new(Budget)
	for range count {
		r := New(0)
		r.Join(b)
		rings = append(rings, r)
	}
	return rings, b
}

func TestTheLargestHolderOfABudgetShedsFirst(t *testing.T) {
	bubbletest.Run(t, func(t *testing.T) {
		rings, b := ringsOfOneBudget(3)
		for k, count := range []node.Index{4, 60, 60} {
			rings[k].Open().Close()
			fill(rings[k], 1, count)
		}
		for k, floor := range []node.Index{0, 30, 30} {
			expectFloor(t, rings[k], floor)
		}
		time.Sleep(Linger + time.Second)
		if b.mu.Lock(); b.total != 0 || len(b.held) != 0 {
			t.Errorf("got %d bytes of %d holders after the minute, want none", b.total, len(b.held))
		}
		b.mu.Unlock()
	})
}

func TestABudgetTakesNothingThatAnOpenCursorNeeds(t *testing.T) {
	bubbletest.Run(t, func(t *testing.T) {
		rings, _ := ringsOfOneBudget(2)
		for _, r := range rings {
			r.Open().Close()
			open := r.Open()
			fill(r, 1, 60)
			expectFloor(t, r, 0)
			defer expectNext(t, open, 1)
		}
	})
}

func TestAnAppendToACommandLeavesTheNextOneAlone(t *testing.T) {
	var r Ring
	first, second := r.copyOf([]byte("a")), r.copyOf([]byte("b"))
	if longer := append(first, 'x'); string(second) != "b" {
		t.Errorf("got %q after %q, want b", second, longer)
	}
}
