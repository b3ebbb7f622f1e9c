package codec

import (
	"errors"
	"testing"

	"example.com/raftactor/internal/value/codec/alias"
)

func TestACopyFindsEachPointerToAFieldOrAnElement(t *testing.T) {
	type record struct{ First, Last int }
	type state struct {
		Own     int
		Limit   *int
		Record  *record
		List    []int
		Again   []int
		Records map[string][]record
	}
	for name, c := range map[string]struct {
		change func(*state)
		want   error
	}{
		"a separate value":   {func(s *state) { s.Limit = new(1) }, nil},
		"overlapping slices": {func(s *state) { s.Limit, s.Again = new(1), s.List[1:] }, nil},
		"beyond the length":  {func(s *state) { s.Limit, s.List = &s.List[2], s.List[:2] }, nil},
		"the state's field":  {func(s *state) { s.Limit = &s.Own }, alias.ErrInnerPointer},
		"a first field":      {func(s *state) { s.Limit = &s.Record.First }, alias.ErrInnerPointer},
		"a last field":       {func(s *state) { s.Limit = &s.Record.Last }, alias.ErrInnerPointer},
		"a last element":     {func(s *state) { s.Limit = &s.List[2] }, alias.ErrInnerPointer},
		"within a map":       {func(s *state) { s.Record = &s.Records["a"][0] }, alias.ErrInnerPointer},
	} {
		s := &state{
			Record: new(record), List: []int{1, 2, 3}, Records: map[string][]record{"a": {{}}},
		}
		c.change(s)
		image, err := plainSettings.Capture(s, OriginNew, attachNothing)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		if err == nil {
			image.Release()
		}
	}
}

func TestACaptureFindsAPointerIntoTheEntryOfACollection(t *testing.T) {
	list := []int{1}
	state := &struct {
		Limit *int
		Rows  table[int, []int]
	}{&list[0], tableOf(map[int][]int{1: list})}
	_, err := plainSettings.Capture(state, OriginNew, attachNothing)
	if !errors.Is(err, alias.ErrInnerPointer) {
		t.Errorf("got %v, want %v", err, alias.ErrInnerPointer)
	}
}
