package codec

import (
	"maps"
	"slices"
	"testing"
)

type quota struct {
	Used  int
	Notes []string
}

func quotas(count int) map[int]*quota {
	all := map[int]*quota{}
	for k := range count {
		all[k] = &quota{Notes: []string{"a", "b"}}
	}
	return all
}

func partIDs(state any) (ids []PartID) {
	for _, part := range AppendParts(nil, state) {
		ids = append(ids, part.ID)
	}
	return ids
}

func TestAShallowCloneSharesThePartsOfItsElements(t *testing.T) {
	few, many, one := quotas(3), quotas(60), &quota{Notes: []string{"a"}}
	list := slices.Collect(maps.Values(quotas(1000)))
	for name, test := range map[string]struct {
		clone func() any
		want  int
	}{
		"a map":        {func() any { return new(maps.Clone(few)) }, 9},
		"a larger map": {func() any { return new(maps.Clone(many)) }, 64},
		"a long slice": {func() any { return new(slices.Clone(list)) }, 62},
		"structs":      {func() any { return &[]quota{*one} }, 1},
		"their copies": {func() any { return &[]*quota{new(*one)} }, 1},
		"interfaces":   {func() any { return &map[int]any{1: one} }, 2},
		"nested maps":  {func() any { return &map[int]map[int]*quota{1: {1: one}} }, 2},
		"a deep copy":  {func() any { return new(quotas(3)) }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			first := partIDs(test.clone())
			shared := slices.DeleteFunc(partIDs(test.clone()), func(id PartID) bool {
				return !slices.Contains(first, id)
			})
			if len(shared) != test.want {
				t.Errorf("got %d shared parts, want %d", len(shared), test.want)
			}
		})
	}
}

func TestTheSearchForPartsIsBoundedAndRepeats(t *testing.T) {
	for _, count := range []int{30, 62, 63, 64, 1000} {
		state := &struct {
			Quotas map[int]*quota
			Last   *int
		}{quotas(count), new(1)}
		ids := partIDs(state)
		if len(ids) > partsMax+1 || !slices.Equal(ids, partIDs(state)) {
			t.Errorf("%d entries: got %d parts, want at most %d, and the same ones again", count,
				len(ids), partsMax+1)
		}
		if got := AppendParts(nil, state)[1].Field; got != "Last" {
			t.Errorf("%d entries: got the field %q, want Last before all elements", count, got)
		}
	}
}
