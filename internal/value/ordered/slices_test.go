package ordered

import (
	"bytes"
	"io"
	"testing"

	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/codec/schema"
)

type board struct{ Scores, Shown []int }

type boards struct {
	schema.Slot[Tree[int, board], *Tree[int, board]]
}

type league struct {
	Boards boards
	Top    []int
}

func (l *league) tree() *Tree[int, board] { return *schema.In(&l.Boards.Slot) }

func (l *league) board(key int) board {
	b, _ := l.tree().Get(key)
	return b
}

// newLeague returns a league whose boards from 10 on share a constant.
func newLeague(size int) *league {
	l, constant := new(league), []int{7}
	*schema.In(&l.Boards.Slot) = new(Tree[int, board])
	for key := range size {
		if key < 10 {
			l.tree().Set(key, board{Scores: []int{0}})
		} else {
			l.tree().Set(key, board{Scores: []int{0}, Shown: constant})
		}
	}
	return l
}

func TestEntriesKeepTheirSharedSlicesBesideAConstant(t *testing.T) {
	l := newLeague(3000)
	l.Top = l.board(1).Scores
	l.tree().Set(2, board{Shown: l.board(3).Scores})
	l.tree().Set(4, board{l.board(4).Scores, l.board(4).Scores})
	// score writes to each shared slice at one place, and checks the other.
	score := func(l *league, want int) {
		t.Helper()
		l.Top[0]++
		l.board(3).Scores[0]++
		l.board(4).Scores[0]++
		got := [...]int{l.board(1).Scores[0], l.board(2).Shown[0], l.board(4).Shown[0]}
		if got != [...]int{want, want, want} {
			t.Errorf("got %v, want %d at each place", got, want)
		}
	}
	for round := range 3 { // later scans omit the untouched entries
		image, err := codec.Settings{}.Capture(l, codec.OriginNew, attachNothing)
		check(t, err)
		if l.tree().views.Load() == nil {
			t.Fatal("commands have waited for the whole tree")
		}
		sum := codec.Hash(l, attachNothing)
		score(l, round+1)

		var data bytes.Buffer
		check(t, image.Verify(io.Discard))
		_, err = image.WriteTo(&data)
		check(t, err)
		image.Release()
		restored := new(league)
		_, err = codec.Settings{}.Decode(&data, restored, false)
		check(t, err)
		want, err := codec.Hash(restored, attachNothing)()
		check(t, err)
		if got, err := sum(); err != nil || got != want {
			t.Errorf("got the hash %x and %v, and %x after a restore", got, err, want)
		}
		score(restored, round+1)
		if touched := len(l.tree().touched); l.tree().touched == nil || touched != 4 {
			t.Errorf("the next scan visits %d entries, want the 4 that commands have taken", touched)
		}
	}
}
