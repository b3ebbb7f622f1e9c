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

// Two indexes store each record, whose list never changes.
func TestVeryManyPairsOfSlicesDoNotMakeCommandsWait(t *testing.T) {
	type record struct{ Items []string }
	type index struct {
		schema.Slot[Tree[int, record], *Tree[int, record]]
	}
	for records, wantSplit := range map[int]bool{2000: false, 9000: true} {
		state := struct {
			ByID, ByUser index
			League       *league
		}{League: newLeague(3)}
		state.League.Top = state.League.board(1).Scores
		byID, byUser := new(Tree[int, record]), new(Tree[int, record])
		*schema.In(&state.ByID.Slot), *schema.In(&state.ByUser.Slot) = byID, byUser
		for key := range records {
			r := record{[]string{"tea"}}
			byID.Set(key, r)
			byUser.Set(key, r)
		}
		image, err := codec.Settings{}.Capture(&state, codec.OriginNew, attachNothing)
		check(t, err)
		var data bytes.Buffer
		_, err = image.WriteTo(&data)
		check(t, err)
		if image.Release(); (image.SplitSlices() != nil) != wantSplit {
			t.Errorf("%d records: got the split type %v", records, image.SplitSlices())
		}
		state.ByID, state.ByUser, state.League = index{}, index{}, nil
		_, err = codec.Settings{}.Decode(&data, &state, false)
		check(t, err)
		a, _ := (*schema.In(&state.ByID.Slot)).Get(7)
		b, _ := (*schema.In(&state.ByUser.Slot)).Get(7)
		if isSplit := &a.Items[0] != &b.Items[0]; isSplit != wantSplit {
			t.Errorf("%d records: the list is split: %t", records, isSplit)
		}
		if l := state.League; &l.Top[0] != &l.board(1).Scores[0] {
			t.Errorf("%d records: a slice of a different type is split", records)
		}
	}
}
