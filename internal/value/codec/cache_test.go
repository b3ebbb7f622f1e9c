package codec

import (
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/internal/value/codec/alias"
)

// An indexed has a table of V, and a cache of type C.
type indexed[V, C any] struct {
	Entries table[int, V]
	cache   C `raftactor:"cache"`
}

func TestATableIsLinkedIfACacheCanReachItsEntries(t *testing.T) {
	type team struct {
		Captain player
		Bench   []player
		Marks   map[string]int
		Since   time.Time
	}
	type marks map[string]int
	type friend struct {
		Name string
		best *friend `raftactor:"cache"`
	}
	type catalog struct {
		Names  []string
		byName map[string]int `raftactor:"cache"`
	}
	friends := map[int]*friend{1: {best: new(friend)}}
	catalogs := map[int]*catalog{1: {byName: map[string]int{}}}
	for name, c := range map[string]struct {
		state    any
		isLinked bool
	}{
		"an index":             {indexed[*player, map[string]*player]{}, true},
		"an index in a table":  {indexed[*player, table[string, *player]]{}, true},
		"a field":              {indexed[*player, *int]{}, true},
		"an element":           {indexed[team, *player]{}, true},
		"a slice":              {indexed[team, [][]player]{}, true},
		"a converted map":      {indexed[team, marks]{}, true},
		"a copy":               {indexed[team, team]{}, true},
		"a nested table":       {indexed[table[int, int], table[int, int]]{}, true},
		"an interface":         {indexed[*player, sync.Map]{}, true},
		"a closure":            {indexed[*player, func()]{}, true},
		"an atomic pointer":    {indexed[*player, atomic.Pointer[player]]{}, true},
		"a cache in an entry":  {indexed[*friend, int]{Entries: tableOf(friends)}, true},
		"keys":                 {indexed[*team, map[string][]int]{}, false},
		"entries by value":     {indexed[player, map[string]*player]{}, false},
		"no references":        {indexed[int, any]{}, false},
		"a time":               {indexed[*team, time.Time]{}, false},
		"a lock":               {indexed[*team, sync.Once]{}, false},
		"an entry's own cache": {indexed[*catalog, int]{Entries: tableOf(catalogs)}, false},
	} {
		if got := alias.HasLinkedCollections(reflect.TypeOf(c.state)); got != c.isLinked {
			t.Errorf("%s: got %t, want %t", name, got, c.isLinked)
		}
	}
}

func TestAWriteThroughACacheChangesNoEarlierSnapshotOrHash(t *testing.T) {
	ann := &player{1}
	s := &indexed[*player, []*player]{tableOf(map[int]*player{1: ann}), []*player{ann, ann}}
	m, err := capture(s, nil)
	must(t, err)
	defer m.Release()
	sum := Hash(s, nil)
	if s.Entries.stored().frozen.Load() != 0 {
		t.Error("a command would split the entry from the cache")
	}
	s.cache[0].Score++

	// Members of older releases ignore the tag, and must get the same hash.
	want := hashOf(t, &indexed[*player, int]{Entries: tableOf(map[int]*player{1: {1}})})
	if got, err := sum(); err != nil || got != want {
		t.Errorf("got the hash %x and %v, want %x", got, err, want)
	}
}
