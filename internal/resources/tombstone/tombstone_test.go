package tombstone

import (
	"slices"
	"testing"

	"example.com/raftactor/node"
)

func TestTheGroupIDDecidesWhereBothSidesKnowIt(t *testing.T) {
	list := List{
		{Group: 1, Incarnation: 10},
		{Incarnation: 20},
		{Group: 3, Incarnation: 30, HasLeft: true},
	}
	for name, c := range map[string]struct {
		group   node.GroupID
		storage node.Incarnation
		want    bool
	}{
		"the deleted group":              {1, 99, true},
		"a member without its id":        {0, 10, true},
		"a tombstone without an id":      {2, 20, true},
		"a group recovered from it":      {5, 10, false},
		"the founder of a new group":     {0, 0, false},
		"a group that a member has left": {3, 30, false},
	} {
		if got := list.IsDeleted(c.group, c.storage); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestTheNewestTombstonesAreKept(t *testing.T) {
	dir, list := t.TempDir(), List{}
	for k := range listMax + 2 {
		list = list.With(Tombstone{Group: ^node.GroupID(k), Incarnation: 1, HasLeft: k%2 == 1})
	}
	if err := Write(dir, "a", list); err != nil {
		t.Fatal(err)
	}
	got, err := Read(dir, "a")
	if err != nil || !slices.Equal(got, list) || len(got) != listMax ||
		got[0].Group != ^node.GroupID(2) {
		t.Errorf("got %v, %v, want the last %d", got, err, listMax)
	}
	if got, err := Read(dir, "../"+Subdir+"/a"); got != nil || err != nil {
		t.Errorf("got %v, %v for a name that no group has, want nothing", got, err)
	}
}
